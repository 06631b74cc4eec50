package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;

/**
 * The health of one node.
 *
 * @param score of this moment
 * @param mark what {@code meta} records; all fields are 0 or empty for a healthy node
 */
public record NodeHealth(Liveness liveness, Score score, HealthMark mark) {
  public static final NodeHealth HEALTHY =
      new NodeHealth(Liveness.LIVENESS_ALIVE, Score.PERFECT, HealthMark.getDefaultInstance());
  public static final NodeHealth SUSPECT =
      new NodeHealth(Liveness.LIVENESS_SUSPECT, Score.SILENT, HealthMark.getDefaultInstance());
  public static final NodeHealth DEAD =
      new NodeHealth(Liveness.LIVENESS_DEAD, Score.SILENT, HealthMark.getDefaultInstance());

  /** Neither suspect nor dead. */
  public boolean isAlive() {
    return liveness == Liveness.LIVENESS_ALIVE;
  }

  /** Whether its voters should be replaced. */
  public boolean isDead() {
    return liveness == Liveness.LIVENESS_DEAD;
  }

  /** Whether it should lead no group. */
  public boolean isDegraded() {
    return mark.getDegradedSinceMillis() != 0;
  }

  /** Whether it is well again, but not for long enough. */
  public boolean isRecovering() {
    return isDegraded() && score.isGood();
  }

  /** Whether it may be given a leadership or a replica. */
  public boolean isHealthy() {
    return isAlive() && !isDegraded() && !score.isBad();
  }

  /** {@code healthy}, {@code slow}, {@code degraded}, {@code suspect} or {@code dead}. */
  public String state() {
    if (!isAlive()) {
      return isDead() ? "dead" : "suspect";
    }
    return isDegraded() ? "degraded" : score.isBad() ? "slow" : "healthy";
  }

  /** Why it has that state or score, in words; empty when nothing is wrong. */
  public String reason() {
    return isRecovering() ? "it is recovering; earlier " + mark.getReason() : score.reason();
  }
}
