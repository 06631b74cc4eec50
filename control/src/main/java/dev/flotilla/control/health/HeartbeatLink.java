package dev.flotilla.control.health;

import dev.flotilla.client.routing.RouterEnvironment.Ticker;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.proto.health.v1.LinkReport;
import dev.flotilla.proto.link.RoundTrip;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The heartbeats to one node. Only one is on its way at a time, so that no later packet makes up
 * for a lost one: TCP then waits 200 ms or more before it sends it again.
 */
final class HeartbeatLink {
  private static final int ANSWERED = 0;
  private static final int LATE = 1;
  private static final int LOST = 2;

  private record Answer(long atNanos, boolean resent) {}

  private final int node;
  private final String address;
  private final HeartbeatCalls calls;
  private final Ticker ticker;
  private final HealthSettings settings;
  private final long[] totals = new long[3];
  private final RecentCounts recent;
  private final RoundTrip trip = new RoundTrip();

  private @Nullable CompletableFuture<Answer> pending;
  private long sentNanos;
  private long fastestNanos = Long.MAX_VALUE;
  private boolean connected;

  // Of the heartbeats since the last one that was in time.
  private long fastestLateNanos = Long.MAX_VALUE;
  private long lateSinceNanos;

  // These two leave out the time in which the sender did not run.
  private long silentNanos;
  private long pendingNanos;

  HeartbeatLink(
      int node, String address, HeartbeatCalls calls, Ticker ticker, HealthSettings settings) {
    this.node = node;
    this.address = address;
    this.calls = calls;
    this.ticker = ticker;
    this.settings = settings;
    this.recent = new RecentCounts(settings.window().toNanos(), ticker.nanoTime(), totals);
  }

  String address() {
    return address;
  }

  /**
   * Counts the answer, if it has come.
   *
   * @param ranNanos since the last call
   */
  void collect(long ranNanos) {
    silentNanos += ranNanos;
    pendingNanos += ranNanos;
    if (pending != null && pending.isDone() && !pending.isCompletedExceptionally()) {
      count(pending.join());
      pending = null;
    } else if (pending != null && pendingNanos >= patienceNanos(pending)) {
      close();
    }
    long now = ticker.nanoTime();
    if (recent.isDue(now)) {
      recent.add(now, totals);
    }
  }

  /** A failed connection is tried again after an interval, a stuck one after half a window. */
  private long patienceNanos(CompletableFuture<Answer> answer) {
    return answer.isDone() ? settings.intervalNanos() : settings.window().toNanos() / 2;
  }

  private void count(Answer answer) {
    silentNanos = 0;
    long roundTrip = answer.atNanos() - sentNanos;
    fastestNanos = Math.min(fastestNanos, roundTrip);
    // The first one has waited for the connection.
    if (connected) {
      trip.add(answer.atNanos(), roundTrip);
      boolean isLate = roundTrip - fastestNanos > settings.intervalNanos() / 5;
      followRoute(answer.atNanos(), roundTrip, isLate);
      totals[ANSWERED]++;
      totals[LATE] += isLate ? 1 : 0;
      totals[LOST] += isLate && answer.resent() ? 1 : 0;
    }
    connected = true;
  }

  /**
   * A route between sites may grow for good, which must be learned before it degrades a node.
   * Within a data centre, a lasting delay is a fault.
   */
  private void followRoute(long nowNanos, long roundTrip, boolean isLate) {
    if (fastestLateNanos == Long.MAX_VALUE) {
      lateSinceNanos = nowNanos;
    }
    fastestLateNanos = isLate ? Math.min(fastestLateNanos, roundTrip) : Long.MAX_VALUE;
    if (isLate
        && fastestNanos >= RoundTrip.NEAR_NANOS
        && nowNanos - lateSinceNanos >= settings.window().toNanos()) {
      fastestNanos = fastestLateNanos;
      fastestLateNanos = Long.MAX_VALUE;
    }
  }

  void send(LinkHeartbeat heartbeat) {
    if (pending == null) {
      sentNanos = ticker.nanoTime();
      pendingNanos = 0;
      pending =
          calls.send(address, heartbeat).thenApply(resent -> new Answer(ticker.nanoTime(), resent));
    }
  }

  boolean isSilent() {
    boolean isNew = fastestNanos == Long.MAX_VALUE;
    return silentNanos >= (isNew ? settings.connectNanos() : settings.silenceNanos());
  }

  LinkReport report() {
    long[] growth = recent.growth();
    return LinkReport.newBuilder()
        .setNode(node)
        .setAnswered((int) growth[ANSWERED])
        .setLate((int) growth[LATE])
        .setLost((int) growth[LOST])
        .setSilent(isSilent())
        .setRoundTripMicros((int) Math.min(Math.ceilDiv(trip.nanos(), 1_000), Integer.MAX_VALUE))
        .build();
  }

  void close() {
    calls.disconnect(address);
    pending = null;
    connected = false;
  }
}
