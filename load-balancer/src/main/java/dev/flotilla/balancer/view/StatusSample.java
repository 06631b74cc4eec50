package dev.flotilla.balancer.view;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import java.util.List;

/**
 * One sample of the status history.
 *
 * @param traffic since the previous sample
 * @param lost names of groups that took no writes
 * @param endangered names of groups that took writes but had warnings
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
