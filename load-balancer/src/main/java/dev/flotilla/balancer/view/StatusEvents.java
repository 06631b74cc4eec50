package dev.flotilla.balancer.view;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.cluster.ClusterEvent;
import dev.flotilla.control.cluster.ClusterEvent.Kind;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.quota.QuotaStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Makes events of the changes between two polls that no node reports. Not thread-safe. */
final class StatusEvents {
  /** Findings about nodes and groups are left out, because these have events of their own. */
  private static final Set<Runbook> REPORTED =
      Set.of(Runbook.BALANCER_MISSING, Runbook.BACKUP_OLD, Runbook.TASK_FAILING);

  /** Receives an event, with the keys of the quota that its text names. */
  interface Listener {
    void add(ClusterEvent event, @Nullable KeyInterval quota);
  }

  private record Key(Runbook runbook, String subject) {}

  private record Problem(String text, @Nullable KeyInterval quota) {}

  private Map<Key, Problem> problems = Map.of();

  /** Each group's number of slots, when last nothing was changing. */
  private Map<String, Integer> settledSlots = Map.of();

  void compare(ClusterView view, Diagnosis diagnosis, Listener listener) {
    Overview overview = view.overview();
    // All of this is known from the metadata group, so without it a problem only seems to end.
    if (overview == null
        || view.groups().stream().noneMatch(group -> group.isMeta() && group.acceptsWrites())) {
      return;
    }
    Map<Key, Problem> current = problemsOf(view, diagnosis);
    current.forEach((key, problem) -> {
      if (!problems.containsKey(key)) {
        listener.add(event(view, Kind.FINDING, Severity.WARN, problem.text), problem.quota);
      }
    });
    problems.forEach((key, problem) -> {
      if (!current.containsKey(key)) {
        String text = "Resolved: " + problem.text;
        listener.add(event(view, Kind.FINDING, Severity.INFO, text), problem.quota);
      }
    });
    problems = current;
    if (overview.progress().done()) {
      Map<String, Integer> slots =
          overview.groups().stream()
              .filter(group -> group.slots() > 0)
              .collect(Collectors.toMap(Overview.Group::name, Overview.Group::slots));
      if (!settledSlots.isEmpty() && !slots.equals(settledSlots)) {
        listener.add(
            event(view, Kind.TOPOLOGY, Severity.INFO, "the migration of slots has ended"), null);
      }
      settledSlots = slots;
    }
  }

  private static Map<Key, Problem> problemsOf(ClusterView view, Diagnosis diagnosis) {
    Map<Key, Problem> found = new LinkedHashMap<>();
    for (Finding finding : diagnosis.findings()) {
      for (String subject :
          REPORTED.contains(finding.runbook()) ? finding.subjects() : List.<String>of()) {
        found.put(
            new Key(finding.runbook(), subject),
            new Problem(subject + ": " + finding.cause(), null));
      }
    }
    // The shared diagnosis hides the quotas' prefixes, which some readers of an event may see.
    for (QuotaStatus quota : view.quotas()) {
      if (quota.full()) {
        found.put(
            new Key(Runbook.QUOTA_FULL, quota.prefix()),
            new Problem(
                "the quota on '" + quota.prefix() + "' is full",
                KeyInterval.ofPrefix(ByteString.copyFromUtf8(quota.prefix()))));
      }
    }
    return found;
  }

  private static ClusterEvent event(ClusterView view, Kind kind, Severity severity, String text) {
    return new ClusterEvent(view.atMillis(), kind, severity, null, null, 0, text);
  }
}
