package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class IncrCommandTest {
  private final CommandRun run = new CommandRun();
  @AutoClose private final FakeBalancer balancer = new FakeBalancer();

  private int incr(String... arguments) {
    List<String> all = new ArrayList<>(List.of("incr", "--cluster", balancer.url()));
    all.addAll(List.of(arguments));
    return run.run(all.toArray(String[]::new));
  }

  @Test
  void theSumIsPrinted() {
    assertThat(incr("visits")).isEqualTo(ExitCode.DONE);
    assertThat(incr("visits", "41")).isEqualTo(ExitCode.DONE);
    assertThat(incr("visits", "-50")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines()).containsExactly("1", "42", "-8");
    assertThat(incr("visits", "1.5")).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void jsonNamesTheRevision() {
    balancer.put("visits", "30");
    assertThat(incr("visits", "-o", "json")).isEqualTo(ExitCode.DONE);
    assertThat(run.outLines())
        .containsExactly(
            "{\"key\":\"visits\",\"value\":31,\"created\":false,\"revision\":\"2\",\"group\":\"g1\"}");
  }

  @Test
  void boundsAndTtlAreSentWithTheRequest() {
    assertThat(incr("--ttl", "1m", "--min", "-5", "--max", "10", "calls", "3"))
        .isEqualTo(ExitCode.DONE);
    assertThat(balancer.requests).containsExactly("POST /v1/kv/calls?add=3&min=-5&max=10&ttl=1m");
  }

  @Test
  void aSumOutOfBoundsExitsWithCompareFailed() {
    balancer.answerNext(
        "POST",
        412,
        "{\"code\":\"OUT_OF_BOUNDS\",\"outcome\":\"not_applied\",\"detail\":\"the counter is 2\"}");
    assertThat(incr("stock", "-3", "--min", "0")).isEqualTo(ExitCode.COMPARE_FAILED);
    assertThat(run.err()).contains("the counter is 2. It had no effect.");
  }

  @Test
  void anUnknownOutcomeIsReportedAndNotRetried() {
    balancer.answerNext(
        "POST",
        504,
        "{\"code\":\"TIMEOUT\",\"outcome\":\"unknown\",\"detail\":\"No answer in time\"}");
    assertThat(incr("visits")).isEqualTo(ExitCode.NO_QUORUM);
    assertThat(run.err()).contains("No answer in time. Whether it took effect is unknown.");
    assertThat(balancer.requests).hasSize(1);
  }
}
