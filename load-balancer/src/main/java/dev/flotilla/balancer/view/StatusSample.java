package dev.flotilla.balancer.view;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import java.util.List;

/**
 * One sample of the dashboard's status history.
 *
 * @param traffic the request rates and latencies since the previous sample
 * @param unavailable the names of the groups that could not accept writes
 * @param degraded the names of the groups that accepted writes but had warnings
 */
public record StatusSample(
    long atMillis, Traffic traffic, List<String> unavailable, List<String> degraded) {

  public StatusSample {
    unavailable = List.copyOf(unavailable);
    degraded = List.copyOf(degraded);
  }

  static StatusSample of(long atMillis, Traffic traffic, Diagnosis diagnosis) {
    List<String> unavailable = groups(diagnosis, Severity.BAD);
    return new StatusSample(
        atMillis,
        traffic,
        unavailable,
        groups(diagnosis, Severity.WARN).stream()
            .filter(group -> !unavailable.contains(group))
            .toList());
  }

  /** Returns the groups that are affected by findings (diagnosed problems) of this severity. */
  private static List<String> groups(Diagnosis diagnosis, Severity severity) {
    return diagnosis.findings().stream()
        .filter(finding -> finding.severity() == severity)
        .map(Finding::groups)
        .flatMap(List::stream)
        .distinct()
        .toList();
  }
}
