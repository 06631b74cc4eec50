package dev.flotilla.launcher.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.terminal.StopSignals;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import sun.misc.Signal;
import sun.misc.SignalHandler;

@Isolated
final class ShellSignalsTest {
  /** A live copy installs its own handlers. If they stayed, the shell would ignore SIGTERM. */
  @Test
  void theShellGetsItsSignalsBackAfterACommand() {
    Runnable copy = StopSignals::install;
    ShellSession session =
        new ShellSession(
            (_, _) ->
                new CommandLine(CommandSpec.create())
                    .addSubcommand("copy", CommandSpec.wrapWithoutInspection(copy)),
            new CommandRun().terminal,
            Map.of());
    Signal term = new Signal("TERM");
    SignalHandler shellHandler = _ -> {};
    SignalHandler original = Signal.handle(term, shellHandler);
    try {
      assertThat(session.run("copy")).isZero();

      assertThat(Signal.handle(term, original)).isSameAs(shellHandler);
    } finally {
      Signal.handle(term, original);
    }
  }
}
