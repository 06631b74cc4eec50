package dev.flotilla.bench.server;

import java.io.IOException;
import java.time.Duration;

/** Polls a condition until it holds or a timeout expires. */
public final class Await {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(15);
  private static final long POLL_MILLIS = 50;

  /** The condition to wait for. An exception aborts the wait. */
  public interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  private Await() {}

  public static void until(String description, Condition condition)
      throws IOException, InterruptedException {
    until(description, DEFAULT_TIMEOUT, condition);
  }

  public static void until(String description, Duration timeout, Condition condition)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (!condition.holds()) {
      if (System.nanoTime() - startNanos > timeout.toNanos()) {
        throw new IOException("gave up waiting until " + description);
      }
      Thread.sleep(POLL_MILLIS);
    }
  }
}
