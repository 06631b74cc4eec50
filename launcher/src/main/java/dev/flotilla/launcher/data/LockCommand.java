package dev.flotilla.launcher.data;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.terminal.Terminal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla lock}, which runs a program as a {@link GuardedCommand} while holding
 * a lease-based distributed lock in the etcd keyspace.
 */
@Command(
    name = "lock",
    description = {
      "Waits for a lock and runs a command while holding it.",
      "Exits with the command's exit code. Every process that the command started is stopped before",
      "the lock is released or can expire, even if flotilla itself is killed or paused.",
      "FLOTILLA_FENCING_TOKEN gives the command a number that increases with every holder. Send it with",
      "each write, so that the receiver can refuse smaller ones.",
      "Without a command the lock is held until Ctrl-C."
    },
    footer = {
      "  flotilla lock jobs/nightly -- ./backup.sh --full",
      "  flotilla lock --wait 5s deploy -- make deploy      exit code 4 if not acquired in 5 s"
    })
public final class LockCommand implements Callable<Integer> {
  @Mixin private ClientOptions options = new ClientOptions();

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = OptionConverters.Timeout.class,
      description = "How long to wait for the lock, as in 30s. Default: no limit.")
  private @Nullable Duration timeout;

  @Parameters(index = "0", paramLabel = "NAME", description = "The lock's name.")
  private String name = "";

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments, after --.")
  private List<String> command = List.of();

  private final Terminal terminal;

  public LockCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    try (FlotillaClient client = options.connect()) {
      Keyspace keyspace = client.keyspace();
      OptionalInt exit =
          new GuardedCommand(command)
              .runWithLock(
                  () ->
                      timeout == null
                          ? Optional.of(keyspace.lock(name))
                          : keyspace.lock(name, timeout),
                  terminal,
                  "held");
      if (exit.isEmpty()) {
        terminal.printErr("error: Others hold " + OneLine.printable(name) + ".");
      }
      return exit.orElse(ExitCode.COMPARE_FAILED);
    }
  }
}
