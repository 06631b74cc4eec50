package dev.flotilla.balancer.view;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import java.util.List;

/**
 * One sample of the dashboard's status history.
 *
 * @param traffic the traffic since the previous sample
 * @param lost the names of the groups that could not accept writes
 * @param endangered the names of the groups that accepted writes but had warnings
 */
public record StatusSample(
    long atMillis, Traffic traffic, List<String> lost, List<String> endangered) {

  public StatusSample {
    lost = List.copyOf(lost);
    endangered = List.copyOf(endangered);
  }

  static StatusSample of(long atMillis, Traffic traffic, Diagnosis diagnosis) {
    List<String> lost = groups(diagnosis, Severity.BAD);
    return new StatusSample(
        atMillis,
        traffic,
        lost,
        groups(diagnosis, Severity.WARN).stream().filter(group -> !lost.contains(group)).toList());
  }

  private static List<String> groups(Diagnosis diagnosis, Severity severity) {
    return diagnosis.findings().stream()
        .filter(finding -> finding.severity() == severity)
        .map(Finding::groups)
        .flatMap(List::stream)
        .distinct()
        .toList();
  }
}
