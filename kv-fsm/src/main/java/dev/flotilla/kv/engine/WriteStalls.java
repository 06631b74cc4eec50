package dev.flotilla.kv.engine;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/** Measures how often and how long an engine has made its writer wait. Thread-safe. */
final class WriteStalls {
  /** The period that counts as recent. */
  static final Duration WINDOW = Duration.ofSeconds(30);

  private record Stall(long beganNanos, long endedNanos) {}

  private final LongSupplier nanoTime;

  /** The stalls that ended within the window. Each waits for the disk, so they are few. */
  private final ArrayDeque<Stall> ended = new ArrayDeque<>();

  private long count;
  private long totalNanos;
  private boolean isStalled;
  private long beganNanos;

  WriteStalls(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Does nothing during a stall. */
  synchronized void begin() {
    if (!isStalled) {
      isStalled = true;
      beganNanos = nanoTime.getAsLong();
      count++;
    }
  }

  /** Does nothing outside a stall. */
  synchronized void end() {
    if (isStalled) {
      isStalled = false;
      long nowNanos = nanoTime.getAsLong();
      totalNanos += nowNanos - beganNanos;
      ended.add(new Stall(beganNanos, nowNanos));
      forgetUpTo(nowNanos - WINDOW.toNanos());
    }
  }

  private void forgetUpTo(long nanos) {
    while (!ended.isEmpty() && ended.getFirst().endedNanos() - nanos <= 0) {
      ended.removeFirst();
    }
  }

  synchronized KvEngine.Stalls stats() {
    long nowNanos = nanoTime.getAsLong();
    long fromNanos = nowNanos - WINDOW.toNanos();
    forgetUpTo(fromNanos);
    long presentNanos = isStalled ? nowNanos - beganNanos : 0;
    long recentNanos = Math.min(presentNanos, WINDOW.toNanos());
    for (Stall stall : ended) {
      recentNanos += Math.min(stall.endedNanos - stall.beganNanos, stall.endedNanos - fromNanos);
    }
    return new KvEngine.Stalls(count, totalNanos + presentNanos, recentNanos);
  }
}
