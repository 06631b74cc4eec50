package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;

/**
 * The health of one node, which combines the failure detector's result with a performance score.
 * All fields of {@code storedHealth}, its record in the metadata group, are 0 or empty if healthy.
 */
public record NodeHealth(Liveness liveness, Score score, HealthMark storedHealth) {
  public static final NodeHealth HEALTHY =
      new NodeHealth(Liveness.LIVENESS_ALIVE, Score.PERFECT, HealthMark.getDefaultInstance());
  public static final NodeHealth SUSPECT =
      new NodeHealth(
          Liveness.LIVENESS_SUSPECT, Score.UNRESPONSIVE, HealthMark.getDefaultInstance());
  public static final NodeHealth DEAD =
      new NodeHealth(Liveness.LIVENESS_DEAD, Score.UNRESPONSIVE, HealthMark.getDefaultInstance());

  /** Returns whether the node is neither suspect nor dead. */
  public boolean isAlive() {
    return liveness == Liveness.LIVENESS_ALIVE;
  }

  /** Returns whether the node has been unreachable so long that its voters should be replaced. */
  public boolean isDead() {
    return liveness == Liveness.LIVENESS_DEAD;
  }

  /** Returns whether the node is marked as performing so poorly that it should lead no group. */
  public boolean isDegraded() {
    return storedHealth.getDegradedSinceMillis() != 0;
  }

  /** Returns whether the node is degraded and scores well again, but not yet for long enough. */
  public boolean isRecovering() {
    return isDegraded() && score.isGood();
  }

  /** Returns whether the node may be assigned a leadership or a replica. */
  public boolean isHealthy() {
    return isAlive() && !isDegraded() && !score.isBad();
  }

  /** Returns {@code healthy}, {@code slow}, {@code degraded}, {@code suspect} or {@code dead}. */
  public String state() {
    if (!isAlive()) {
      return isDead() ? "dead" : "suspect";
    }
    return isDegraded() ? "degraded" : score.isBad() ? "slow" : "healthy";
  }

  /** Returns an explanation of the state or score, or an empty string if nothing is wrong. */
  public String reason() {
    return isRecovering()
        ? "it is recovering; earlier " + storedHealth.getReason()
        : score.reason();
  }
}
