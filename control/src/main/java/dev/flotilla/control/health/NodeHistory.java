package dev.flotilla.control.health;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long the health monitor has seen one node as unreachable, unhealthy or healthy. These
 * durations decide when the node is declared dead, degraded or recovered.
 */
final class NodeHistory {
  private final PhiAccrual detector;
  private @Nullable NodeStatus lastStatus;
  private boolean suspect;
  private long reachableNanos;
  private long unreachableNanos;
  private long unhealthyNanos;
  private long healthyNanos;

  /** How long the node has been running but unreachable for all balancers. */
  private long noBalancerNanos;

  /** The remaining grace period in which balancers may reconnect after the node was suspect. */
  private long reconnectingNanos;

  NodeHistory(long nowNanos, HealthSettings settings) {
    detector = new PhiAccrual(nowNanos, settings);
  }

  void onStatus(NodeStatus status, long nowNanos, HealthSettings settings) {
    detector.recordHeartbeat(nowNanos, settings);
    lastStatus = status;
  }

  void updateSuspicion(long nowNanos, HealthSettings settings) {
    suspect = detector.isSuspect(nowNanos, settings);
    if (suspect) {
      lastStatus = null;
    }
  }

  /** Returns the node's latest status, or empty if it is suspect or has not responded yet. */
  Optional<NodeStatus> report() {
    return Optional.ofNullable(lastStatus);
  }

  boolean isSuspect() {
    return suspect;
  }

  /** Adds the elapsed time to the durations that match the node's current condition. */
  void advance(long nanos, Score score, boolean reachableByPeers, HealthSettings settings) {
    reachableNanos = reachableByPeers ? reachableNanos + nanos : 0;
    if (!suspect || isConfirmedReachable(settings)) {
      unreachableNanos = 0;
    } else if (!reachableByPeers) {
      unreachableNanos += nanos;
    }
    boolean responsive = lastStatus != null;
    // Healthy time is subtracted instead of resetting the total, so that one good report does not
    // clear an unhealthy node.
    long change = responsive && score.isBad() ? nanos : -nanos;
    unhealthyNanos = Math.clamp(unhealthyNanos + change, 0, settings.degradedAfter().toNanos());
    healthyNanos = responsive && score.isGood() ? healthyNanos + nanos : 0;
    reconnectingNanos =
        suspect ? settings.window().toNanos() : Math.max(0, reconnectingNanos - nanos);
    boolean noBalancer = score.symptom() == Symptom.SYMPTOM_NO_BALANCER && isStable();
    noBalancerNanos = noBalancer ? noBalancerNanos + nanos : 0;
  }

  /**
   * Returns whether the node has had no recent process pause or outage. Balancers also lose contact
   * with a node that pauses, and need some time to reconnect.
   */
  private boolean isStable() {
    return lastStatus != null
        && reconnectingNanos == 0
        && lastStatus.getHealth().getPausedShare() < Scores.PAUSED_FRACTION_THRESHOLD;
  }

  /**
   * Returns whether other nodes have reported contact with this node for long enough to be trusted.
   * A short period proves nothing: after an election or a process pause, a Raft leader resets its
   * followers' contact times, and so briefly reports contact even with a dead one (hazard H28 in
   * docs/internals/hazards.md).
   */
  boolean isConfirmedReachable(HealthSettings settings) {
    return reachableNanos > 3 * settings.heartbeatTimeoutNanos();
  }

  boolean isDead(HealthSettings settings) {
    return unreachableNanos > 0 && unreachableNanos >= settings.deadAfter().toNanos();
  }

  /**
   * Returns whether the node has scored badly for long enough to be degraded. Two polls suffice if
   * no balancer reaches the node, because the groups that it leads are then unavailable to clients.
   */
  boolean shouldDegrade(HealthSettings settings) {
    return (unhealthyNanos > 0 && unhealthyNanos >= settings.degradedAfter().toNanos())
        || noBalancerNanos > settings.intervalNanos() * 3 / 2;
  }

  /** Returns whether the node's healthy time has not yet offset its unhealthy time. */
  boolean wasRecentlyUnhealthy() {
    return unhealthyNanos > 0;
  }

  boolean hasRecovered(HealthSettings settings) {
    return healthyNanos > 0 && healthyNanos >= settings.recoveredAfter().toNanos();
  }
}
