package dev.flotilla.bench.load;

import static dev.flotilla.bench.driver.LoadOperation.Kind.READ;
import static dev.flotilla.bench.driver.LoadOperation.Kind.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.driver.OperationFailure;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StatsTest {
  private final Stats stats = new Stats();

  private static OperationFailure failure(String code, String sample) {
    return new OperationFailure(code, OperationFailure.Effect.UNKNOWN, sample);
  }

  @Test
  void anIntervalHoldsOnlyWhatCameSinceTheLast() {
    stats.recordSuccess(READ, 5_000_000, 1);
    stats.recordFailure(failure("A", "first"));
    new Stats().drainFrom(stats);
    stats.recordSuccess(READ, 7_000_000, 2);

    Stats second = new Stats();
    second.drainFrom(stats);
    assertThat(second.successes()).isEqualTo(1);
    assertThat(second.latencies().getMaxValue() / 1e6).isBetween(6.9, 7.1);
    assertThat(second.successesByGroup()).isEqualTo(Map.of(2, 1L));
    assertThat(second.failures()).isEmpty();
  }

  @Test
  void kindsAreToldApartAndAddedUp() {
    stats.recordSuccess(READ, 1_000_000, 0);
    stats.recordSuccess(WRITE, 9_000_000, 0);

    assertThat(stats.latenciesByKind().keySet()).containsExactly(READ, WRITE);
    assertThat(stats.latenciesByKind().get(READ).getMaxValue() / 1e6).isBetween(0.9, 1.1);
    assertThat(stats.latencies().getTotalCount()).isEqualTo(2);
  }

  @Test
  void aConflictIsNoFailure() {
    stats.recordFailure(OperationFailure.conflict("the revision is 4"));
    assertThat(stats.failures()).isEmpty();
    assertThat(stats.conflicts()).isEqualTo(1);
  }

  @Test
  void latenciesBeyondTheScaleCountAsTheLongest() {
    stats.recordSuccess(READ, Long.MAX_VALUE, -1);
    assertThat(stats.latencies().getTotalCount()).isEqualTo(1);
    assertThat(stats.successesByGroup()).isEqualTo(Map.of(0, 1L));
  }

  @Test
  void failureCodesAreBoundedAndKeepTheirFirstSample() {
    stats.recordFailure(failure("A", "first"));
    stats.recordFailure(failure("A", "second"));
    assertThat(stats.failures().get("A").first().sample()).isEqualTo("first");

    for (int i = 0; i < 10_000; i++) {
      stats.recordFailure(failure("CODE_" + i, "x".repeat(10_000)));
    }
    assertThat(stats.failures()).hasSizeLessThan(100);
    assertThat(stats.failureCount()).isEqualTo(10_002);
  }
}
