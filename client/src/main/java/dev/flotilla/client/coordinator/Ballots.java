package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.operation.TxnLimits;
import java.util.concurrent.TimeUnit;

/**
 * A Lamport-style clock that issues ballots, the timestamps that order transactions for wait-die
 * deadlock prevention. Each transaction coordinator has one such clock. Correctness does not depend
 * on the clock. Thread-safe.
 *
 * <p>Each slot stores a <i>fence</i>, the highest ballot that was aborted there, and accepts only
 * commits with a higher ballot. The clock counts microseconds, and jumps ahead to every ballot seen
 * in a fence or in another transaction's lock. Coordinators that compete for keys thus agree on
 * which transaction is older, without using the time of day.
 */
final class Ballots {
  /**
   * The highest ballot that the clock adopts. Elapsed time alone never reaches this value. If the
   * clock adopted a ballot near the maximum, all its later ballots would be as high. Each abort
   * would then raise a slot's fence to the maximum, and no retry could commit there.
   */
  private static final long MAX_ADOPTED = TxnLimits.MAX_BALLOT / 2;

  private final RouterEnvironment.Ticker ticker;

  // Guarded by this.
  private long ballot;
  private long lastTickNanos;

  Ballots(RouterEnvironment.Ticker ticker) {
    this.ticker = ticker;
    this.lastTickNanos = ticker.nanoTime();
  }

  /** Returns a ballot higher than all that were issued or adopted. */
  synchronized long next() {
    advance();
    return ++ballot;
  }

  synchronized void observe(long seen) {
    advance();
    if (seen <= MAX_ADOPTED) {
      ballot = Math.max(ballot, seen);
    }
  }

  private void advance() {
    long micros = TimeUnit.NANOSECONDS.toMicros(Math.max(0, ticker.nanoTime() - lastTickNanos));
    ballot += micros;
    lastTickNanos += TimeUnit.MICROSECONDS.toNanos(micros);
  }
}
