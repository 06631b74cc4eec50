package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import org.junit.jupiter.api.Test;

class ElectCommandTest {
  @Test
  void aProgramIsNotTakenForTheValue() {
    CommandRun run = new CommandRun();
    assertThat(run.run("elect", "scheduler", "--", "./scheduler", "--port", "9000"))
        .isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("VALUE");
  }
}
