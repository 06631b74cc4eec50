package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import org.junit.jupiter.api.Test;

final class ServerStartupTest {
  private final CommandRun run = new CommandRun();

  @Test
  void theVariableForTheLogIsAnOrdinaryBoolean() {
    assertThat(ServerStartup.wantsLogOutput("yes\r", run.terminal)).isTrue();
    assertThat(ServerStartup.wantsLogOutput("off", run.terminal)).isFalse();
    assertThat(ServerStartup.wantsLogOutput("", run.terminal)).isFalse();
    assertThat(ServerStartup.wantsLogOutput(null, run.terminal)).isFalse();
    assertThat(run.err()).isEmpty();
  }

  @Test
  void aWrongValueIsOnlyAWarning() {
    assertThat(ServerStartup.wantsLogOutput("stdout", run.terminal)).isFalse();
    assertThat(run.err()).startsWith("warning: FLOTILLA_LOG_OUTPUT").contains("stdout");
  }
}
