package dev.flotilla.bench.scenarios;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Does something in the background, with pauses, until it is closed. */
final class Repeated implements AutoCloseable {

  /** Its first failure ends the repetition, and is thrown by {@link Repeated#close}. */
  interface Task {
    void run() throws IOException, InterruptedException;
  }

  private final CountDownLatch closed = new CountDownLatch(1);
  private final FutureTask<Boolean> loop;

  /** Begins with the task. */
  Repeated(Duration pause, Task task) {
    loop =
        new FutureTask<>(() -> {
          do {
            task.run();
          } while (!closed.await(pause.toNanos(), TimeUnit.NANOSECONDS));
          return true;
        });
    Thread.ofVirtual().start(loop);
  }

  /** Waits for a task that has begun. */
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
