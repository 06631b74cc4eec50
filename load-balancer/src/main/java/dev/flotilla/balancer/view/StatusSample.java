package dev.flotilla.balancer.view;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import java.util.List;
import java.util.stream.Stream;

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

  static StatusSample of(ClusterView view, Traffic traffic, Diagnosis diagnosis) {
    List<String> unavailable = groups(diagnosis, Severity.BAD);
    // The finding about a dead node may name only another of its groups.
    Stream<String> incomplete =
        view.groups().stream()
            .filter(group -> !group.missingVoters().isEmpty() && !view.isBootstrapping(group))
            .map(ClusterView.Group::name);
    return new StatusSample(
        view.atMillis(),
        traffic,
        unavailable,
        Stream.concat(groups(diagnosis, Severity.WARN).stream(), incomplete)
            .distinct()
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
