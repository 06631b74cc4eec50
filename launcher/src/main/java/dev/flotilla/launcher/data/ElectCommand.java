package dev.flotilla.launcher.data;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code flotilla elect}, which campaigns in a leader election in the etcd keyspace, and
 * runs a program as a {@link GuardedCommand} while this process is the leader.
 */
@Command(
    name = "elect",
    description = {
      "Campaigns in an election and runs a command while it is the leader.",
      "VALUE is published to the other participants. Without VALUE, prints the current leader's",
      "value; exit code 3 if there is none. COMMAND runs as in flotilla lock."
    },
    footer = {
      "  flotilla elect scheduler 10.0.0.7:9000 -- ./scheduler --port 9000",
      "  flotilla elect scheduler                           prints the leader's value"
    })
public final class ElectCommand implements Callable<Integer> {
  @Mixin private ClientOptions options = new ClientOptions();

  @Parameters(index = "0", paramLabel = "NAME", description = "The election's name.")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "The value to publish as leader, such as an address.")
  private @Nullable String value;

  @Parameters(
      index = "2..*",
      arity = "0..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments, after --.")
  private List<String> command = List.of();

  @Spec private CommandSpec spec = CommandSpec.create();

  private final Terminal terminal;

  public ElectCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (isValueMissing()) {
      throw CommandFailure.usage(
          "VALUE is missing before --.",
          "As in: flotilla elect %s 10.0.0.7:9000 -- %s"
              .formatted(ShellWords.quote(name), ShellWords.quote(String.valueOf(value))));
    }
    try (FlotillaClient client = options.connect()) {
      if (value == null) {
        return printLeader(client.keyspace().leader(name));
      }
      String published = value;
      return new GuardedCommand(command)
          .runWithLock(
              () -> Optional.of(client.keyspace().elect(name, published)), terminal, "elected")
          .orElseThrow();
    }
  }

  /** Returns whether VALUE was omitted, so that the first word after {@code --} became VALUE. */
  private boolean isValueMissing() {
    List<String> arguments = spec.commandLine().getParseResult().originalArgs();
    int dashes = arguments.indexOf("--");
    return dashes >= 0 && arguments.size() - dashes - 1 > command.size();
  }

  private int printLeader(Optional<KeyspaceEntry> leader) {
    if (leader.isEmpty()) {
      terminal.printErr("error: There is no leader of " + OneLine.printable(name) + ".");
      return ExitCode.NOT_FOUND;
    }
    String text = leader.get().text();
    if (options.json()) {
      options.print(terminal, Json.object("value", text, "token", leader.get().createRevision()));
    } else {
      terminal.value(text.getBytes(StandardCharsets.UTF_8));
    }
    return ExitCode.DONE;
  }
}
