package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.flotilla.testing.ManualCalls;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/** The manual's calls of {@code flotilla simulate}. */
final class SimulateCommandTest {
  @Test
  void everySimulateCommandInTheManualParses() throws IOException {
    assertThat(ManualCalls.of("simulate"))
        .hasSizeGreaterThan(5)
        .allSatisfy(
            call -> new CommandLine(new SimulateCommand()).parseArgs(call.toArray(String[]::new)));
  }

  /** {@link TwoJvmsTest} runs the command with the other profiles. */
  @Test
  void theManualsDefaultProfileCommandsSucceedWithOneSeed() throws IOException {
    List<String> calls =
        ManualCalls.of("simulate").stream()
            .filter(call -> !call.contains("--profile"))
            .map(call -> String.join(" ", call).replaceFirst("--minutes \\d+", "--seeds 1"))
            .distinct()
            .toList();
    assertThat(calls).isNotEmpty().allMatch(call -> call.contains("--seeds 1"));

    // The command turns the log off.
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Level level = root.getLevel();
    try {
      for (String call : calls) {
        StringWriter out = new StringWriter();
        CommandLine command = new CommandLine(new SimulateCommand()).setOut(new PrintWriter(out));
        assertThat(command.execute(call.split(" "))).as("%s: %s", call, out).isZero();
        assertThat(out.toString()).contains(" 1 seeds ");
      }
    } finally {
      root.setLevel(level);
    }
  }
}
