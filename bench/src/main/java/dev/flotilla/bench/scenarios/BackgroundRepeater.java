package dev.flotilla.bench.scenarios;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Runs a task repeatedly on a background thread, with a fixed delay, until closed. */
final class BackgroundRepeater implements AutoCloseable {

  /**
   * The task to repeat. The first failure stops the repetition, and is rethrown by {@link
   * BackgroundRepeater#close}.
   */
  interface Task {
    void run() throws IOException, InterruptedException;
  }

  private final CountDownLatch closed = new CountDownLatch(1);
  private final FutureTask<Boolean> loop;

  /** Starts the first execution immediately. */
  BackgroundRepeater(Duration delay, Task task) {
    loop =
        new FutureTask<>(() -> {
          do {
            task.run();
          } while (!closed.await(delay.toNanos(), TimeUnit.NANOSECONDS));
          return true;
        });
    Thread.ofVirtual().start(loop);
  }

  /** Stops the repetition, and waits for a running execution to finish. */
  @Override
  public void close() throws IOException {
    closed.countDown();
    try {
      loop.get();
    } catch (ExecutionException e) {
      throw new IOException("work in the background has failed: " + e.getCause(), e);
    } catch (InterruptedException e) {
      loop.cancel(true);
      Thread.currentThread().interrupt();
    }
  }
}
