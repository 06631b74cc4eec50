package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.exit.CommandFailure;
import org.junit.jupiter.api.Test;

class DemoCommandTest {
  @Test
  void aStartupErrorIsReportedWithItsAdvice() {
    CommandFailure failure =
        DemoCommand.startFailure(
            """
            warning: something else
            {"error":"A port is taken","advice":"Choose another.","exitCode":1}
            """);
    assertThat(failure.text()).isEqualTo("The demo's cluster did not start: A port is taken");
    assertThat(failure.advice()).isEqualTo("Choose another.");
  }

  @Test
  void aStartupTimeoutIsBlamedOnTheCpuAndNotOnPorts() {
    CommandFailure failure =
        DemoCommand.startFailure("{\"error\":\"Not ready\",\"advice\":\"x\",\"exitCode\":5}");
    assertThat(failure.exitCode()).isEqualTo(5);
    assertThat(failure.advice()).contains("processor time").doesNotContain("port");
  }

  @Test
  void aPlainTextErrorOfTheJvmIsReported() {
    assertThat(DemoCommand.startFailure("Could not create the Java Virtual Machine.\n").text())
        .endsWith("did not start: Could not create the Java Virtual Machine.");
  }
}
