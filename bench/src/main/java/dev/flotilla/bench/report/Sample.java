package dev.flotilla.bench.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Map;
import java.util.Objects;

/**
 * One turn of one subject.
 *
 * @param round from 1
 * @param perSecond operations that succeeded
 * @param p50Millis 0 if the load generator does not tell, like the 99th percentile
 * @param cpuMicros processor time of the subject's servers, for each operation
 * @param writtenBytes what they wrote to the disk, for each operation
 * @param idleCores what the servers of the waiting subjects used meanwhile
 * @param variant what tells several entrants of one subject apart; may be empty
 * @param details further figures, by the heads of their columns
 */
public record Sample(
    Experiment experiment,
    Subject subject,
    int round,
    double seconds,
    double perSecond,
    double p50Millis,
    double p99Millis,
    long failures,
    double cpuMicros,
    double writtenBytes,
    double idleCores,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) String variant,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Double> details) {
  private static final double MAX_IDLE_CORES = 0.5;

  /** A stored sample leaves out what is empty. */
  public Sample {
    variant = Objects.requireNonNullElse(variant, "");
    details = Objects.requireNonNullElse(details, Map.of());
  }

  /** The name of its row in a table. */
  public String entrant() {
    return subject.title() + (variant.isEmpty() ? "" : ", " + variant);
  }

  /** 0 if it was not measured. */
  public double detail(String name) {
    return details.getOrDefault(name, 0.0);
  }

  /**
   * Whether the waiting servers took so much, as for a compaction, that the turn says nothing. A
   * turn with failures always counts, and so does a failover, whose servers are all "waiting".
   */
  public boolean wasDisturbed() {
    return idleCores > MAX_IDLE_CORES && failures == 0 && experiment != Experiment.FAILOVER;
  }
}
