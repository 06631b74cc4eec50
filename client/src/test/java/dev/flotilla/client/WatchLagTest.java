package dev.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.routing.WatchPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Uses the default of 30 seconds. */
final class WatchLagTest {
  private static final long SECOND = 1_000_000_000L;

  private final List<CompletableFuture<Outcome<WatchPosition>>> queries = new ArrayList<>();
  private long nanos = Long.MAX_VALUE - 20 * SECOND;
  private final WatchLag lag =
      new WatchLag(
          timeout -> {
            queries.add(new CompletableFuture<>());
            return queries.getLast();
          },
          () -> nanos);

  private static WatchPosition at(String position) {
    return WatchPosition.parse(position).orElseThrow();
  }

  private void after(int seconds, String position) {
    nanos += seconds * SECOND;
    lag.update(at(position));
  }

  private void answer(String position) {
    queries.getLast().complete(new Outcome.Applied<>(at(position)));
  }

  private void start() {
    lag.startAt(nanos);
    lag.enter();
  }

  @Test
  void aProofCountsFromTheQuestionAndNeedsEveryGroup() {
    start();
    after(10, "1:5,2:5");
    answer("1:7,2:7");
    after(5, "1:9,2:6");
    assertThat(lag.nanosUntilStale()).isEqualTo(15 * SECOND);

    after(4, "1:9,2:7");
    assertThat(lag.nanosUntilStale()).isEqualTo(21 * SECOND);
    assertThat(queries).hasSize(1);
  }

  @Test
  void aStaleWatchFailsButGetsTimeToReturnChangesAndRecovers() {
    start();
    after(29, "1:5");
    assertThat(lag.mayReturnNothing()).isTrue();
    assertThat(lag.nanosToWait(Long.MAX_VALUE)).isEqualTo(SECOND);

    assertThatThrownBy(() -> after(1, "1:5")).hasMessageContaining("30000 ms behind");
    after(9, "1:5");
    assertThatThrownBy(lag::mayReturnNothing).isInstanceOf(NotAppliedException.class);
    assertThatThrownBy(() -> after(1, "1:5")).isInstanceOf(NotAppliedException.class);

    answer("1:5");
    after(0, "1:5");
    assertThat(lag.mayReturnNothing()).isTrue();
  }

  @Test
  void aRareCallerWaitsForAProof() {
    start();
    lag.leave();
    nanos += 3_600 * SECOND;
    lag.enter();
    after(0, "1:5");
    assertThat(lag.mayReturnNothing()).isFalse();
    assertThat(lag.nanosToWait(0)).isPositive();

    answer("1:5");
    after(0, "1:5");
    assertThat(lag.mayReturnNothing()).isTrue();
  }

  @Test
  void aResumedWatchProvesNothingUntilTheClusterAnswers() {
    lag.enter();
    after(0, "1:5");
    assertThat(lag.mayReturnNothing()).isFalse();

    queries.getLast().complete(ClusterPath.positionTimedOut());
    after(5, "1:5");
    assertThatThrownBy(lag::mayReturnNothing).hasMessageContaining("not all groups");
    assertThat(queries).hasSize(2);
  }
}
