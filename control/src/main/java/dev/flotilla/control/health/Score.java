package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.Symptom;

/**
 * A node's health score relative to the other nodes, with the symptom that lowers it.
 *
 * @param value the score, from 0 (worst) to 100
 * @param reason an explanation such as {@code it loses 5 % of its packets}, or empty if the score
 *     is 100
 */
public record Score(int value, Symptom symptom, String reason) {
  public static final Score PERFECT = new Score(100, Symptom.SYMPTOM_NONE, "");
  public static final Score UNRESPONSIVE =
      new Score(0, Symptom.SYMPTOM_SILENT, "it does not answer");

  /**
   * Returns whether the score is low enough that the node is marked as degraded (unfit to lead a
   * group) if the score persists.
   */
  public boolean isBad() {
    return value < 50;
  }

  /**
   * Returns whether the score is high enough that a degraded node recovers if the score persists.
   */
  public boolean isGood() {
    return value > 80;
  }
}
