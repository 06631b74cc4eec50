package dev.flotilla.control.health;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** For how long one driver has seen a node silent, sick or well. */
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

  /** Empty when the node is suspect, or has not answered this driver yet. */
  Optional<NodeStatus> report() {
    return Optional.ofNullable(last);
  }

  boolean isSuspect() {
    return suspect;
  }

  /**
   * @param heard whether other nodes hear it
   */
  void advance(long nanos, Score score, boolean heard, HealthSettings settings) {
    heardNanos = heard ? heardNanos + nanos : 0;
    if (!suspect || isHeardForSure(settings)) {
      unheardNanos = 0;
    } else if (!heard) {
      unheardNanos += nanos;
    }
    boolean answers = last != null;
    // Good moments count against bad ones. Otherwise one good report would excuse a sick node.
    long change = answers && score.isBad() ? nanos : -nanos;
    badNanos = Math.clamp(badNanos + change, 0, settings.degradedAfter().toNanos());
    goodNanos = answers && score.isGood() ? goodNanos + nanos : 0;
    reconnectingNanos =
        suspect ? settings.window().toNanos() : Math.max(0, reconnectingNanos - nanos);
    boolean noBalancer = score.symptom() == Symptom.SYMPTOM_NO_BALANCER && runsSteadily();
    noBalancerNanos = noBalancer ? noBalancerNanos + nanos : 0;
  }

  /** Balancers also lose a node that pauses, and need a moment to find it again. */
  private boolean runsSteadily() {
    return last != null
        && reconnectingNanos == 0
        && last.getHealth().getPausedShare() < Scores.PAUSED_FLOOR;
  }

  /** A leader that is new, or was paused, takes all its followers as heard for a moment (H28). */
  boolean isHeardForSure(HealthSettings settings) {
    return heardNanos > 3 * settings.silenceNanos();
  }

  boolean isDead(HealthSettings settings) {
    return unheardNanos > 0 && unheardNanos >= settings.deadAfter().toNanos();
  }

  /** Without balancers a leader serves nobody, so that needs only a second report. */
  boolean isSick(HealthSettings settings) {
    return (badNanos > 0 && badNanos >= settings.degradedAfter().toNanos())
        || noBalancerNanos > settings.intervalNanos() * 3 / 2;
  }

  /** Whether its good moments have not yet made up for its bad ones. */
  boolean isLatelyBad() {
    return badNanos > 0;
  }

  boolean hasRecovered(HealthSettings settings) {
    return goodNanos > 0 && goodNanos >= settings.recoveredAfter().toNanos();
  }
}
