package dev.flotilla.client.routing.call;

import static dev.flotilla.client.routing.call.GroupCommit.MIN_DELAY_NANOS;
import static dev.flotilla.client.routing.call.GroupCommit.MIN_IN_FLIGHT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.RouterEnvironment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when writes are queued for a batch, and what flushes the queue. */
class GroupCommitTest {
  private final ManualTime time = new ManualTime();
  private final List<Integer> batchSizes = new ArrayList<>();
  private final Deque<CompletableFuture<Boolean>> unanswered = new ArrayDeque<>();
  private long distanceNanos;
  private Consumer<Runnable> executor = Runnable::run;
  private final GroupCommit<String> queue =
      new GroupCommit<>(
          new RouterEnvironment(time, time, new Random(1)),
          () -> distanceNanos,
          writes -> batchSizes.add(writes.size()));

  private void add(int count) {
    for (int i = 0; i < count; i++) {
      unanswered.add(new CompletableFuture<>());
      queue.add("write", unanswered.getLast(), executor);
    }
  }

  private void answerOldest(int count) {
    for (int i = 0; i < count; i++) {
      unanswered.remove().complete(true);
    }
  }

  /** Sends just enough writes that the next one must wait. */
  private void saturate() {
    add(MIN_IN_FLIGHT);
    batchSizes.clear();
  }

  private void stopLingering() {
    time.pass(Duration.ofNanos(MIN_DELAY_NANOS / 4));
  }

  @Test
  void theQueueIsFlushedWhenMostAnsweredWritersHaveWrittenAgain() {
    add(64);
    answerOldest(64);
    batchSizes.clear();

    add(64);

    assertThat(batchSizes).containsExactly(57);
  }

  @Test
  void aLightLoadNeverWaits() {
    for (int round = 1; round <= 3; round++) {
      add(MIN_IN_FLIGHT);
      assertThat(batchSizes).hasSize(round * MIN_IN_FLIGHT).containsOnly(1);
      answerOldest(MIN_IN_FLIGHT);
    }
    assertThat(time.pending()).isZero();
  }

  @Test
  void theQueueIsFlushedWhenItIsFullOrMatchesTheWritesInFlight() {
    saturate();
    add(1_024 - MIN_IN_FLIGHT);
    assertThat(batchSizes).containsExactly(16, 32, 64, 128, 256, 256, 256);
    assertThat(time.pending()).as("timeouts that were not cancelled").isZero();
  }

  @Test
  void answersReleaseTheQueueOnceFewWritesAreInFlight() {
    add(2 * MIN_IN_FLIGHT);
    batchSizes.clear();
    add(3);
    answerOldest(MIN_IN_FLIGHT);
    stopLingering();
    assertThat(batchSizes).isEmpty();
    answerOldest(1);
    stopLingering();
    assertThat(batchSizes).containsExactly(3);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "10, 20", "1000, 50"})
  void theTimeoutIsTwiceTheLastLatencyWithinLimits(int latencyMillis, int timeoutMillis) {
    add(1);
    time.pass(Duration.ofMillis(latencyMillis));
    answerOldest(1);
    saturate();

    add(3);
    time.pass(Duration.ofMillis(timeoutMillis).minusNanos(1));
    assertThat(batchSizes).isEmpty();
    time.pass(Duration.ofNanos(1));
    assertThat(batchSizes).containsExactly(3);
  }

  @Test
  void overdueWritesStopCountingAndSoDoTheirAnswers() {
    saturate();
    add(1);
    time.pass(Duration.ofNanos(MIN_DELAY_NANOS));
    add(MIN_IN_FLIGHT - 1);
    assertThat(batchSizes).hasSize(MIN_IN_FLIGHT);

    batchSizes.clear();
    add(2);
    answerOldest(MIN_IN_FLIGHT);
    stopLingering();
    assertThat(batchSizes).isEmpty();
    answerOldest(1);
    stopLingering();
    assertThat(batchSizes).containsExactly(2);
  }

  @Test
  void noWriteWaitsBetweenSites() {
    distanceNanos = Duration.ofMillis(30).toNanos();
    saturate();
    add(3);
    assertThat(batchSizes).containsExactly(1, 1, 1);
  }

  @Test
  void aBusyExecutorDoesNotDelayAnotherWritersBatch() {
    List<Runnable> tasks = new ArrayList<>();
    executor = tasks::add;
    add(2);
    executor = Runnable::run;
    add(1);
    assertThat(batchSizes).containsExactly(3);

    tasks.forEach(Runnable::run);
    assertThat(batchSizes).containsExactly(3);
  }

  @Test
  void writesJoinABatchUntilTheExecutorSendsIt() {
    List<Runnable> tasks = new ArrayList<>();
    executor = tasks::add;
    add(3);
    tasks.forEach(Runnable::run);
    assertThat(batchSizes).containsExactly(3);
  }
}
