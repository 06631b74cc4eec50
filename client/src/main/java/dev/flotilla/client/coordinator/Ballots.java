package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.operation.TxnLimits;
import java.util.concurrent.TimeUnit;

/**
 * A Lamport-style clock that issues ballots, the timestamps that order transactions for wait-die
 * deadlock prevention. Each transaction coordinator has one such clock. When a transaction is
 * aborted, its ballot becomes a slot's fence, up to which the slot rejects late commits. The clock
 * counts microseconds, and jumps ahead to every ballot seen in a fence or in another transaction's
 * lock. Coordinators that compete for keys thus agree on which transaction is older, without using
 * the time of day. Correctness does not depend on the clock. Thread-safe.
 */
final class Ballots {
  /**
   * The highest ballot that the clock adopts. Elapsed time alone never reaches this value, and
   * adopting higher ballots could, through later aborts, raise every slot's fence to the maximum,
   * above which no retry could get.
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
