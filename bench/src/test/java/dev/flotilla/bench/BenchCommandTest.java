package dev.flotilla.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.ManualCalls;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class BenchCommandTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int bench(String... arguments) {
    CommandLine command = BenchCommand.commandLine();
    command.setOut(new PrintWriter(out));
    command.setErr(new PrintWriter(err));
    return command.execute(arguments);
  }

  @Test
  void wrongUsageIsExitCodeTwo() {
    assertThat(bench("run", "--url", "https://x")).isEqualTo(2);
    assertThat(bench()).isEqualTo(2);
    assertThat(err.toString())
        .contains("http://host:port")
        .contains("A subcommand is missing: run");
  }

  @Test
  void helpSucceedsAndListsTheOptions() {
    assertThat(bench("--help")).isZero();
    assertThat(bench("run", "--help")).isZero();
    assertThat(out.toString()).contains("--value-bytes").contains("--protocol");
  }

  /** Commands without {@code --help} are only parsed, because they need a cluster. */
  @Test
  void theManualsCommandsWork() throws IOException {
    List<List<String>> calls = ManualCalls.of("bench");
    assertThat(calls).anyMatch(call -> call.contains("--help"));
    for (List<String> call : calls) {
      String[] arguments = call.toArray(String[]::new);
      BenchCommand.commandLine().parseArgs(arguments);
      if (call.contains("--help")) {
        assertThat(bench(arguments)).as("%s", call).isZero();
      }
    }
  }
}
