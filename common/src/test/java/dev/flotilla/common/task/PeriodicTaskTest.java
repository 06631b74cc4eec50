package dev.flotilla.common.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.flotilla.proto.health.v1.FailingTask;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class PeriodicTaskTest {
  private static final Duration SHORT = Duration.ofMillis(1);

  private long nowNanos;
  private final Tasks tasks = new Tasks(() -> nowNanos);
  private final PeriodicTask task = tasks.named("sweep");

  private void failFor(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nowNanos += TimeUnit.SECONDS.toNanos(1);
      task.run(() -> {
        throw new IOException("no\ndisk");
      });
    }
  }

  @Test
  void aTaskIsShownOnlyWhileItKeepsFailing() {
    failFor(2);
    assertThat(tasks.failing()).isEmpty();
    failFor(4);
    assertThat(tasks.failing())
        .containsExactly(FailingTask.newBuilder().setName("sweep").setProblem("no disk").build());

    assertThat(task.run(() -> {})).isTrue();
    assertThat(tasks.failing()).isEmpty();
    assertThat(tasks.failures()).containsEntry("sweep", 6L);
  }

  @Test
  void aTaskThatIsClosedOrNoLongerRunsIsNotShown() {
    failFor(6);
    nowNanos += Tasks.FORGET_NANOS + 1;
    assertThat(tasks.failing()).isEmpty();

    failFor(6);
    task.close();
    failFor(6);
    assertThat(tasks.failing()).isEmpty();
  }

  @Test
  void bothSchedulesGoOnAfterAnError() throws InterruptedException {
    try (ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor()) {
      awaitThreeRuns(work -> task.repeat(executor, SHORT, SHORT, work));
    }
    try (task) {
      awaitThreeRuns(work -> task.repeat(SHORT, work));
    }
    assertThat(tasks.failures().get("sweep")).isGreaterThanOrEqualTo(4);
  }

  private static void awaitThreeRuns(Consumer<PeriodicTask.Work> schedule)
      throws InterruptedException {
    CountDownLatch runs = new CountDownLatch(3);
    schedule.accept(() -> {
      runs.countDown();
      throw new NoClassDefFoundError("a jar was replaced");
    });
    runs.await();
  }

  @Test
  void anAsyncRunCountsBothAThrowAndAFailedFutureAsFailures() {
    assertThat(task.start(PeriodicTaskTest::bug)).isCompletedExceptionally();
    assertThat(task.start(() -> CompletableFuture.failedFuture(new IOException("late"))))
        .isCompletedExceptionally();
    assertThat(tasks.failures()).containsEntry("sweep", 2L);
  }

  @Test
  void aStrictTaskRethrowsItsException() {
    assertThatIllegalStateException()
        .isThrownBy(() -> Tasks.STRICT.named("sweep").start(PeriodicTaskTest::bug));
  }

  private static CompletableFuture<?> bug() {
    throw new IllegalStateException("a bug");
  }
}
