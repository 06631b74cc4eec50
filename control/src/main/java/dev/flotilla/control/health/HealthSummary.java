package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.Locale;

/**
 * A node's health for operators. The API serves this record as it is.
 *
 * @param score from 0 to 100
 * @param state see {@link NodeHealth#state}
 * @param symptom as in {@code packet_loss}; {@code none} when nothing is wrong
 * @param reason in words; empty when nothing is wrong
 * @param sinceMillis when it became degraded or silent, on the driver's wall clock; 0 = unknown
 */
public record HealthSummary(
    int score, String state, String symptom, String reason, long sinceMillis) {

  public static HealthSummary of(NodeHealth health) {
    HealthMark mark = health.mark();
    return new HealthSummary(
        health.score().value(),
        health.state(),
        name(health.isRecovering() ? mark.getSymptom() : health.score().symptom()),
        health.reason(),
        health.isAlive() ? mark.getDegradedSinceMillis() : mark.getSilentSinceMillis());
  }

  /** The score only compares nodes, so it misses what most of them suffer, and a full disk. */
  public HealthSummary withFinding(String cause) {
    return "healthy".equals(state)
        ? new HealthSummary(score, "troubled", symptom, cause, sinceMillis)
        : this;
  }

  /** Whether that is its symptom now. */
  public boolean suffers(Symptom other) {
    return symptom.equals(name(other)) && !new Score(score, other, reason).isGood();
  }

  private static String name(Symptom symptom) {
    return symptom.name().substring("SYMPTOM_".length()).toLowerCase(Locale.ROOT);
  }
}
