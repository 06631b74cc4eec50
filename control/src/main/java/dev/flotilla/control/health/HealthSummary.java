package dev.flotilla.control.health;

import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.Locale;

/**
 * A node's health, as shown to operators. The HTTP API serializes this record directly.
 *
 * @param score the health score, from 0 (worst) to 100
 * @param state a state such as {@code healthy} or {@code degraded}; see {@link NodeHealth#state}
 * @param symptom a symptom such as {@code packet_loss}, or {@code none} if nothing is wrong
 * @param reason a human-readable explanation, or empty if nothing is wrong
 * @param sinceMillis when the node became degraded or unresponsive, on the wall clock of the
 *     metadata group's leader, or 0 if unknown
 */
public record HealthSummary(
    int score, String state, String symptom, String reason, long sinceMillis) {

  public static HealthSummary of(NodeHealth health) {
    HealthMark storedHealth = health.storedHealth();
    return new HealthSummary(
        health.score().value(),
        health.state(),
        name(health.isRecovering() ? storedHealth.getSymptom() : health.score().symptom()),
        health.reason(),
        health.isAlive()
            ? storedHealth.getDegradedSinceMillis()
            : storedHealth.getSilentSinceMillis());
  }

  /**
   * Returns a summary that shows an otherwise healthy node as {@code troubled} by a finding. The
   * score only compares nodes, so it misses a full disk and problems that affect most nodes.
   */
  public HealthSummary withFinding(String cause) {
    return "healthy".equals(state)
        ? new HealthSummary(score, "troubled", symptom, cause, sinceMillis)
        : this;
  }

  /** A recovering node lists its earlier symptom, but no longer shows it. */
  public boolean hasSymptom(Symptom other) {
    return symptom.equals(name(other)) && !new Score(score, other, reason).isGood();
  }

  private static String name(Symptom symptom) {
    return symptom.name().substring("SYMPTOM_".length()).toLowerCase(Locale.ROOT);
  }
}
