package dev.flotilla.launcher.data;

import static dev.flotilla.launcher.connect.HttpApi.keyPath;

import dev.flotilla.common.text.Durations;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The commands {@code flotilla ttl} and {@code flotilla expire}. Each annotated method is one
 * command and returns its exit code.
 */
public interface ExpiryCommands {
  Terminal terminal();

  @Command(
      name = "ttl",
      description = {
        "Prints a key's remaining time to live, or none if it does not expire.",
        "Exit code 3 when there is no such key."
      },
      footer = {"  flotilla ttl session", "  flotilla ttl -o json session      in milliseconds"})
  default int ttl(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "KEY", description = "The key.") String key) {
    // The conditional GET avoids transferring the value. HEAD would too, but its error responses
    // have no body with the message. A Redis collection causes a wrong-type error, which still
    // reports the expiry.
    HttpApi.Response response =
        options
            .client()
            .send("GET", keyPath(key), Map.of("If-None-Match", "*"), HttpApi.EMPTY_BODY);
    String remainingTtl =
        (response.status() == 304 || response.isCollection() ? response : response.orFail(key))
            .expiresIn();
    options.print(
        terminal(),
        Json.object(
            "key",
            key,
            "expiresInMillis",
            remainingTtl.isEmpty() ? null : Durations.parse(remainingTtl).toMillis()),
        remainingTtl.isEmpty() ? "none" : remainingTtl);
    return ExitCode.DONE;
  }

  @Command(
      name = "expire",
      description = {
        "Gives a key a new time to live, and keeps its value and revision.",
        "Exit code 3 when there is no such key."
      },
      footer = {"  flotilla expire session 30m", "  flotilla expire session 60       seconds"})
  default int expire(
      @Mixin ClientOptions options,
      @Parameters(index = "0", paramLabel = "KEY", description = "The key.") String key,
      @Parameters(
              index = "1",
              paramLabel = "TIME",
              description = "The new time to live, as in 30s or 5m. A plain number means seconds.")
          String time) {
    if (time.isEmpty()) {
      throw CommandFailure.usage("TIME is empty; expected a duration such as 30s or 5m.", "");
    }
    String duration = time.matches("[0-9]+") ? time + "s" : time;
    var _ = options.client().send("POST", keyPath(key, "touch", duration)).orFail(key);
    options.print(
        terminal(),
        Json.object("key", key, "expiresInMillis", Durations.parseMillis(duration)),
        "expires in " + duration);
    return ExitCode.DONE;
  }
}
