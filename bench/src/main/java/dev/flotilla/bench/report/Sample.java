package dev.flotilla.bench.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Map;
import java.util.Objects;

/**
 * The stored result of one trial (a measured run of one system). The compared systems share one
 * machine, and are measured one at a time.
 *
 * @param experiment the workload, whose samples form one table of the report
 * @param subject the system or usage pattern that was measured
 * @param round the repetition to which the trial belongs, starting at 1
 * @param perSecond the successful operations per second
 * @param p50Millis the median latency; like {@code p99Millis}, 0 if the load generator does not
 *     report it
 * @param cpuMicros the servers' CPU time per operation
 * @param writtenBytes the servers' disk writes per operation
 * @param idleCores the average number of cores used by the other systems, which should have been
 *     idle
 * @param variant a label that distinguishes configurations of the same subject; may be empty
 * @param details additional metrics, by column heading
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

  /** Defaults the optional components, which the JSON form omits if they are empty. */
  public Sample {
    variant = Objects.requireNonNullElse(variant, "");
    details = Objects.requireNonNullElse(details, Map.of());
  }

  /** Returns the label of this sample's row in a report. */
  public String rowLabel() {
    return subject.title() + (variant.isEmpty() ? "" : ", " + variant);
  }

  /** Returns an additional metric, or 0 if it was not measured. */
  public double detail(String name) {
    return details.getOrDefault(name, 0.0);
  }

  /**
   * Returns whether the trial should be discarded because other systems used too much CPU, as
   * during a compaction. A trial with failures is never discarded. Nor is a failover trial: it only
   * times the recovery from a killed leader and names no processes as the measured ones, so {@code
   * idleCores} includes its own servers.
   */
  public boolean wasDisturbed() {
    return idleCores > MAX_IDLE_CORES && failures == 0 && experiment != Experiment.FAILOVER;
  }
}
