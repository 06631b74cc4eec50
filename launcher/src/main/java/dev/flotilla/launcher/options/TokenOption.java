package dev.flotilla.launcher.options;

import dev.flotilla.common.text.TextFile;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --token-file} option, which supplies the login token. The token itself is never passed
 * as an argument, because other users can see a process's arguments.
 */
public final class TokenOption {
  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "A file with the token to log in with. Default: the token in FLOTILLA_TOKEN.")
  private @Nullable Path file;

  /** Returns the token from the file or {@code FLOTILLA_TOKEN}, or null if there is none. */
  public @Nullable String token() {
    if (file == null) {
      String token = System.getenv("FLOTILLA_TOKEN");
      return token == null || token.isBlank() ? null : validate(token, "FLOTILLA_TOKEN");
    }
    try {
      return validate(TextFile.read(file), "--token-file");
    } catch (IOException e) {
      throw CommandFailure.usage(
          "--token-file: %s cannot be read: %s".formatted(file, TextFile.describeFailure(e)), "");
    }
  }

  /** Strips and validates a token. The error message omits the text, which is secret. */
  private static String validate(String text, String source) {
    String token = text.strip();
    if (!token.matches("\\p{Graph}+")) {
      throw CommandFailure.usage(
          "%s: expected a token and nothing else, found %s."
              .formatted(
                  source, token.isEmpty() ? "nothing" : "blanks, several lines or other signs"),
          "");
    }
    return token;
  }
}
