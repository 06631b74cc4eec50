package dev.flotilla.bench.server;

import java.io.IOException;
import java.time.Duration;

/** Polls a condition until it holds or a timeout expires. */
public final class Await {
  private static final Duration LIMIT = Duration.ofMinutes(15);
  private static final long PAUSE_MILLIS = 50;

  /** The condition to wait for. An exception aborts the wait. */
  public interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  private Await() {}

  public static void until(String what, Condition condition)
      throws IOException, InterruptedException {
    until(what, LIMIT, condition);
  }

  public static void until(String what, Duration limit, Condition condition)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (!condition.holds()) {
      if (System.nanoTime() - startNanos > limit.toNanos()) {
        throw new IOException("gave up waiting until " + what);
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }
}
