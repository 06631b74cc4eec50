package dev.flotilla.launcher.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.exit.ExitCode;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ShellSessionTest {
  @Test
  void aRedisCopyNeedsItsOwnProcessUnlessItRunsOnce() {
    // Both commands reject the extra argument before they connect to anything.
    for (String command : new String[] {"import", "export"}) {
      String line = command + " extra --redis redis://unused.invalid";
      assertThat(usageError(line)).contains(command + " --redis needs a process of its own");
      assertThat(usageError(line + " --once")).contains("--redis takes no");
    }
  }

  private static String usageError(String line) {
    CommandRun run = new CommandRun();
    ShellSession session = new ShellSession(CommandTree::forCommand, run.terminal, Map.of());
    assertThat(session.run(line)).isEqualTo(ExitCode.USAGE);
    return run.err();
  }
}
