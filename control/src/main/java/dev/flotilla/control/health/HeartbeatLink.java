package dev.flotilla.control.health;

import dev.flotilla.client.routing.RouterEnvironment.Ticker;
import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.proto.health.v1.LinkReport;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends heartbeats to one node, and measures their latency and loss. Only one heartbeat is in
 * flight at a time, because later packets would trigger TCP's fast retransmit, which hides a loss.
 * Without them, a lost packet delays the heartbeat by a retransmission timeout of 200 ms or more. A
 * heartbeat is late if its round trip exceeds the baseline ({@code fastestNanos}) by a fifth of the
 * heartbeat interval, and lost if it was also retransmitted.
 */
final class HeartbeatLink {
  // Indexes into the totals array.
  private static final int ANSWERED = 0;
  private static final int LATE = 1;
  private static final int LOST = 2;

  private record Answer(long atNanos, boolean retransmitted) {}

  private final int node;
  private final String address;
  private final HeartbeatCalls calls;
  private final Ticker ticker;
  private final HealthSettings settings;
  private final long[] totals = new long[3];
  private final RecentCounts recent;
  private final RoundTrip roundTripEstimate = new RoundTrip();

  private @Nullable CompletableFuture<Answer> pending;
  private long sentNanos;
  private long fastestNanos = Long.MAX_VALUE;
  private boolean connected;

  // The shortest round trip and the start time of the current streak of late heartbeats.
  private long fastestLateNanos = Long.MAX_VALUE;
  private long lateSinceNanos;

  // These two durations exclude the time during which the sending process was paused.
  private long sinceResponseNanos;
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
   * Records the pending heartbeat's response if it has arrived, or disconnects after a timeout.
   * {@code activeNanos} is how long the process has run since the last call, excluding pauses.
   */
  void collectResponse(long activeNanos) {
    sinceResponseNanos += activeNanos;
    pendingNanos += activeNanos;
    if (pending != null && pending.isDone() && !pending.isCompletedExceptionally()) {
      recordResponse(pending.join());
      pending = null;
    } else if (pending != null && pendingNanos >= reconnectDelayNanos(pending)) {
      close();
    }
    long now = ticker.nanoTime();
    if (recent.isSampleDue(now)) {
      recent.add(now, totals);
    }
  }

  /**
   * Returns how long to wait before reconnecting: one heartbeat interval if the heartbeat failed,
   * or half the statistics window if it is still pending.
   */
  private long reconnectDelayNanos(CompletableFuture<Answer> answer) {
    return answer.isDone() ? settings.intervalNanos() : settings.window().toNanos() / 2;
  }

  private void recordResponse(Answer answer) {
    sinceResponseNanos = 0;
    long roundTrip = answer.atNanos() - sentNanos;
    fastestNanos = Math.min(fastestNanos, roundTrip);
    // The first round trip includes connection setup, so it is not counted.
    if (connected) {
      roundTripEstimate.add(answer.atNanos(), roundTrip);
      boolean isLate = roundTrip - fastestNanos > settings.intervalNanos() / 5;
      adaptBaseline(answer.atNanos(), roundTrip, isLate);
      totals[ANSWERED]++;
      totals[LATE] += isLate ? 1 : 0;
      totals[LOST] += isLate && answer.retransmitted() ? 1 : 0;
    }
    connected = true;
  }

  /**
   * Raises the baseline round trip of a long-distance link whose heartbeats have been late for a
   * whole window. A route between data centres may become permanently slower, and the baseline must
   * adapt before the late heartbeats get a node classified as unhealthy. Within a data centre, a
   * lasting delay is a fault.
   */
  private void adaptBaseline(long nowNanos, long roundTrip, boolean isLate) {
    if (fastestLateNanos == Long.MAX_VALUE) {
      lateSinceNanos = nowNanos;
    }
    fastestLateNanos = isLate ? Math.min(fastestLateNanos, roundTrip) : Long.MAX_VALUE;
    if (isLate
        && fastestNanos >= RoundTrip.LOCAL_LIMIT_NANOS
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
          calls
              .send(address, heartbeat)
              .thenApply(retransmitted -> new Answer(ticker.nanoTime(), retransmitted));
    }
  }

  boolean isUnresponsive() {
    boolean isNew = fastestNanos == Long.MAX_VALUE;
    return sinceResponseNanos
        >= (isNew ? settings.connectTimeoutNanos() : settings.heartbeatTimeoutNanos());
  }

  LinkReport report() {
    long[] deltas = recent.deltas();
    return LinkReport.newBuilder()
        .setNode(node)
        .setAnswered((int) deltas[ANSWERED])
        .setLate((int) deltas[LATE])
        .setLost((int) deltas[LOST])
        .setSilent(isUnresponsive())
        .setRoundTripMicros(
            (int) Math.min(Math.ceilDiv(roundTripEstimate.nanos(), 1_000), Integer.MAX_VALUE))
        .build();
  }

  void close() {
    calls.disconnect(address);
    pending = null;
    connected = false;
  }
}
