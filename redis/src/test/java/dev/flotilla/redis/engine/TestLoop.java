package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.redis.runtime.IoLoop;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A single-threaded event loop with simulated time, which advances only when no task is due. */
public final class TestLoop implements IoLoop, RouterEnvironment.Ticker, RouterEnvironment.Timer {
  private static final long START_MILLIS = 1_800_000_000_000L;
  private static final int MAX_TASKS_AT_ONCE = 10_000_000;

  private static final class Task {
    final long atNanos;
    final long number;
    @Nullable Runnable action;

    Task(long atNanos, long number, Runnable action) {
      this.atNanos = atNanos;
      this.number = number;
      this.action = action;
    }
  }

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(
          Comparator.comparingLong((Task task) -> task.atNanos).thenComparingLong(t -> t.number));
  private long nanos;
  private long numbers;

  @Override
  public long nanoTime() {
    return nanos;
  }

  public long millis() {
    return START_MILLIS + nanos / 1_000_000;
  }

  @Override
  public void execute(Runnable action) {
    after(0, action);
  }

  @Override
  public RouterEnvironment.Cancellable after(long delayNanos, Runnable action) {
    Task task = new Task(nanos + Math.max(0, delayNanos), numbers++, action);
    tasks.add(task);
    return () -> task.action = null;
  }

  /** Advances time by the duration, running all tasks that become due. */
  public void advance(Duration duration) {
    long until = nanos + duration.toNanos();
    runWhile(() -> !tasks.isEmpty() && tasks.peek().atNanos <= until);
    nanos = until;
  }

  /** Stops at the first moment at which the condition holds; fails after a simulated minute. */
  public void runUntil(BooleanSupplier condition) {
    long until = nanos + Duration.ofMinutes(1).toNanos();
    runWhile(() -> !condition.getAsBoolean() && !tasks.isEmpty() && nanos < until);
    assertThat(condition.getAsBoolean()).as("what the test waits for has happened").isTrue();
  }

  /** Runs up to {@code count} of the tasks that are due now. */
  public void runSome(int count) {
    int[] left = {count};
    runWhile(() -> left[0]-- > 0 && !tasks.isEmpty() && tasks.peek().atNanos <= nanos);
  }

  private void runWhile(BooleanSupplier condition) {
    for (int count = 0; condition.getAsBoolean(); count++) {
      if (count == MAX_TASKS_AT_ONCE) {
        throw new AssertionError("something runs without end");
      }
      Task task = tasks.remove();
      if (task.action != null) {
        nanos = task.atNanos;
        task.action.run();
      }
    }
  }
}
