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
  private @Nullable NodeStatus last;
  private boolean suspect;
  private long heardNanos;
  private long unheardNanos;
  private long badNanos;
  private long goodNanos;
  private long noBalancerNanos;
  private long reconnectingNanos;

  NodeHistory(long nowNanos, HealthSettings settings) {
    detector = new PhiAccrual(nowNanos, settings);
  }

  void answered(NodeStatus status, long nowNanos, HealthSettings settings) {
    detector.heard(nowNanos, settings);
    last = status;
  }

  void detect(long nowNanos, HealthSettings settings) {
    suspect = detector.isSuspect(nowNanos, settings);
    if (suspect) {
      last = null;
    }
  }

  /**
   * Returns the node's latest status, or empty if the node is suspect or has not responded to this
   * monitor yet.
   */
  Optional<NodeStatus> report() {
    return Optional.ofNullable(last);
  }

  boolean isSuspect() {
    return suspect;
  }

  /**
   * Adds the elapsed time to the durations that match the node's current condition.
   *
   * @param heard whether other nodes can reach the node
   */
  void advance(long nanos, Score score, boolean heard, HealthSettings settings) {
    heardNanos = heard ? heardNanos + nanos : 0;
    if (!suspect || isHeardForSure(settings)) {
      unheardNanos = 0;
    } else if (!heard) {
      unheardNanos += nanos;
    }
    boolean answers = last != null;
    // Healthy time is subtracted instead of resetting the total, so that one good report does not
    // clear an unhealthy node.
    long change = answers && score.isBad() ? nanos : -nanos;
    badNanos = Math.clamp(badNanos + change, 0, settings.degradedAfter().toNanos());
    goodNanos = answers && score.isGood() ? goodNanos + nanos : 0;
    reconnectingNanos =
        suspect ? settings.window().toNanos() : Math.max(0, reconnectingNanos - nanos);
    boolean noBalancer = score.symptom() == Symptom.SYMPTOM_NO_BALANCER && runsSteadily();
    noBalancerNanos = noBalancer ? noBalancerNanos + nanos : 0;
  }

  /**
   * Returns whether the node has had no recent pause or outage. Balancers also lose contact with a
   * node that pauses, and need some time to reconnect.
   */
  private boolean runsSteadily() {
    return last != null
        && reconnectingNanos == 0
        && last.getHealth().getPausedShare() < Scores.PAUSED_FLOOR;
  }

  /**
   * Returns whether other nodes have reported contact for long enough to be trusted. A leader that
   * is new or was paused briefly treats all its followers as recently contacted (H28 in
   * docs/internals/hazards.md).
   */
  boolean isHeardForSure(HealthSettings settings) {
    return heardNanos > 3 * settings.silenceNanos();
  }

  boolean isDead(HealthSettings settings) {
    return unheardNanos > 0 && unheardNanos >= settings.deadAfter().toNanos();
  }

  /**
   * Returns whether the node has scored badly for long enough to be degraded. Two reports suffice
   * if no balancer reaches the node, because its leaders then serve no clients.
   */
  boolean isSick(HealthSettings settings) {
    return (badNanos > 0 && badNanos >= settings.degradedAfter().toNanos())
        || noBalancerNanos > settings.intervalNanos() * 3 / 2;
  }

  /** Returns whether the node's healthy time has not yet offset its unhealthy time. */
  boolean isLatelyBad() {
    return badNanos > 0;
  }

  boolean hasRecovered(HealthSettings settings) {
    return goodNanos > 0 && goodNanos >= settings.recoveredAfter().toNanos();
  }
}
