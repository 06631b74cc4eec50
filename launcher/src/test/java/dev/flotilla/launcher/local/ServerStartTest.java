package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import org.junit.jupiter.api.Test;

final class ServerStartTest {
  private final CommandRun run = new CommandRun();

  @Test
  void theVariableForTheLogIsAnOrdinaryBoolean() {
    assertThat(ServerStart.wantsLogOutput("yes\r", run.terminal)).isTrue();
    assertThat(ServerStart.wantsLogOutput("off", run.terminal)).isFalse();
    assertThat(ServerStart.wantsLogOutput("", run.terminal)).isFalse();
    assertThat(ServerStart.wantsLogOutput(null, run.terminal)).isFalse();
    assertThat(run.err()).isEmpty();
  }

  @Test
  void aWrongValueIsOnlyAWarning() {
    assertThat(ServerStart.wantsLogOutput("stdout", run.terminal)).isFalse();
    assertThat(run.err()).startsWith("warning: FLOTILLA_LOG_OUTPUT").contains("stdout");
  }
}
