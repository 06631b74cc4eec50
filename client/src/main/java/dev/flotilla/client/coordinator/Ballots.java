package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.proto.operation.TxnLimits;
import java.util.concurrent.TimeUnit;

/**
 * The clock from which a router's transactions take their ballots. It counts microseconds, and
 * jumps ahead to every ballot that it sees in a lock or a fence. So routers that compete for keys
 * agree on who is older, without a time of day. Safety does not depend on it. Thread-safe.
 */
final class Ballots {
  /** No clock gets here by itself. Following such a ballot would use up the fences of all slots. */
  private static final long MAX_FOLLOWED = TxnLimits.MAX_BALLOT / 2;

  private final RouterEnvironment.Ticker ticker;

  // Guarded by this.
  private long ballot;
  private long atNanos;

  Ballots(RouterEnvironment.Ticker ticker) {
    this.ticker = ticker;
    this.atNanos = ticker.nanoTime();
  }

  /** Higher than all that it has given or followed. */
  synchronized long next() {
    advance();
    return ++ballot;
  }

  synchronized void follow(long seen) {
    advance();
    if (seen <= MAX_FOLLOWED) {
      ballot = Math.max(ballot, seen);
    }
  }

  private void advance() {
    long micros = TimeUnit.NANOSECONDS.toMicros(Math.max(0, ticker.nanoTime() - atNanos));
    ballot += micros;
    atNanos += TimeUnit.MICROSECONDS.toNanos(micros);
  }
}
