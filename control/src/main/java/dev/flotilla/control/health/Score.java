package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.Symptom;

/**
 * A node's health score relative to the other nodes, from 0 (worst) to 100, with the symptom that
 * lowers it. The reason is a text such as {@code it loses 5 % of its packets}, or empty at 100.
 */
public record Score(int value, Symptom symptom, String reason) {
  public static final Score PERFECT = new Score(100, Symptom.SYMPTOM_NONE, "");
  public static final Score UNRESPONSIVE =
      new Score(0, Symptom.SYMPTOM_SILENT, "it does not answer");

  /** Returns whether the node is marked as degraded if this score persists. */
  public boolean isBad() {
    return value < 50;
  }

  /** Returns whether a degraded node recovers if this score persists. */
  public boolean isGood() {
    return value > 80;
  }
}
