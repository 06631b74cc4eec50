package dev.flotilla.common.task;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A named background task that runs repeatedly. A failed run is reported to {@link Tasks}, and does
 * not prevent the next run. Thread-safe.
 *
 * <p>{@link #repeat} schedules the runs. Code that uses its own timer, as all code under
 * deterministic simulation tests does, instead wraps each run in {@link #run} or {@link #start},
 * and sets the timer outside of that call.
 */
public final class PeriodicTask implements AutoCloseable {
  /** The body of a task. */
  public interface Work {
    void run() throws Exception;
  }

  private final String name;

  private final Tasks tasks;

  private volatile boolean failed;
  private volatile boolean closed;
  private volatile @Nullable Thread thread;

  PeriodicTask(String name, Tasks tasks) {
    this.name = name;
    this.tasks = tasks;
  }

  String name() {
    return name;
  }

  /** Runs the work once, and returns whether it succeeded. */
  public boolean run(Work work) {
    try {
      work.run();
    } catch (Throwable e) {
      onThrown(e);
      return false;
    }
    onSuccess();
    return true;
  }

  /** Starts an asynchronous run. The returned future fails if the work throws. */
  public CompletableFuture<?> start(Supplier<CompletableFuture<?>> work) {
    CompletableFuture<?> result;
    try {
      result = work.get();
    } catch (Throwable e) {
      onThrown(e);
      return CompletableFuture.failedFuture(e);
    }
    var unused =
        result.whenComplete((value, failure) -> {
          if (failure == null) {
            onSuccess();
          } else {
            onFailure(failure, /* wasThrown= */ false);
          }
        });
    return result;
  }

  private void onThrown(Throwable failure) {
    // Tests use a strict mode, in which unchecked exceptions propagate.
    tasks.rethrowIfStrict(failure);
    onFailure(failure, /* wasThrown= */ true);
  }

  private void onSuccess() {
    if (failed) {
      failed = false;
      tasks.onRecovery(this);
    }
  }

  private void onFailure(Throwable failure, boolean wasThrown) {
    if (!closed) {
      failed = true;
      tasks.onFailure(this, failure, wasThrown);
    }
  }

  /** Repeats the work with a fixed delay, until the executor is shut down. */
  public void repeat(
      ScheduledExecutorService executor, Duration initialDelay, Duration pause, Work work) {
    var unused =
        executor.scheduleWithFixedDelay(
            () -> run(work), initialDelay.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Runs the work after each pause on a dedicated thread, which {@link #close} interrupts. */
  public void repeat(Duration pause, Work work) {
    Thread worker = Thread.ofVirtual().name(name).unstarted(() -> loop(pause, work));
    thread = worker;
    worker.start();
  }

  private void loop(Duration pause, Work work) {
    while (!closed) {
      try {
        Thread.sleep(pause);
        run(work);
      } catch (InterruptedException e) {
        // Only close() ends the task. An interrupt flag that the work has left set is ignored.
      }
    }
  }

  /** Stops any dedicated thread, clears the task's failure state, and ignores later failures. */
  @Override
  public void close() {
    closed = true;
    tasks.forget(this);
    Thread worker = thread;
    if (worker != null) {
      worker.interrupt();
    }
  }
}
