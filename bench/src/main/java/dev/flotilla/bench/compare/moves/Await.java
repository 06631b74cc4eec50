package dev.flotilla.bench.compare.moves;

import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Polls a server. */
final class Await {
  private static final long LIMIT_NANOS = TimeUnit.MINUTES.toNanos(15);
  private static final long PAUSE_MILLIS = 50;

  interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  private Await() {}

  static void until(String what, Condition condition) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (!condition.holds()) {
      if (System.nanoTime() - startNanos > LIMIT_NANOS) {
        throw new IOException("gave up waiting until " + what);
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }
}
