package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.Symptom;

/**
 * How well a node works.
 *
 * @param value from 0 to 100
 * @param reason as in {@code it loses 5 % of its packets}; empty at 100
 */
public record Score(int value, Symptom symptom, String reason) {
  public static final Score PERFECT = new Score(100, Symptom.SYMPTOM_NONE, "");
  public static final Score SILENT = new Score(0, Symptom.SYMPTOM_SILENT, "it does not answer");

  /** If this lasts, the node becomes degraded. */
  public boolean isBad() {
    return value < 50;
  }

  /** If this lasts, a degraded node has recovered. */
  public boolean isGood() {
    return value > 80;
  }
}
