package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.proto.admin.v1.BackupTargetStatus;
import dev.flotilla.proto.admin.v1.BalancerStatus;
import dev.flotilla.proto.health.v1.FailingTask;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The part of a {@link Diagnosis} that no client notices yet: groups without a margin, wrong time,
 * late backups and failing tasks.
 */
final class MaintenanceFindings {
  /** More than clocks differ by, and than a message between nodes takes. */
  private static final long TIME_AHEAD_MILLIS = 60_000;

  /** A time that is ahead loses an eighth of a second each second. */
  private static final int CATCH_UP_FACTOR = 8;

  private static final int STURDY_VOTERS = 3;

  private final ClusterView view;
  private final List<Finding> findings = new ArrayList<>();

  private MaintenanceFindings(ClusterView view) {
    this.view = view;
  }

  static List<Finding> of(ClusterView view) {
    MaintenanceFindings all = new MaintenanceFindings(view);
    all.examineMargins();
    view.groups().forEach(all::examineTime);
    view.backup().ifPresent(backup -> backup.getTargetsList().forEach(all::examine));
    view.nodes().stream().filter(Node::answers).forEach(all::examineTasks);
    view.nodes().stream()
        .filter(Node::answers)
        .flatMap(node -> node.status().getBalancersList().stream())
        .forEach(all::examineTasks);
    return all.findings;
  }

  /** A cluster in which no group does better is taken to be meant so, as one on a laptop is. */
  private void examineMargins() {
    List<Group> groups =
        view.groups().stream()
            .filter(group -> !group.voters().isEmpty() && !view.isFounding(group))
            .toList();
    List<Group> sturdy =
        groups.stream().filter(group -> group.voters().size() >= STURDY_VOTERS).toList();
    for (Group group : groups) {
      int voters = group.voters().size();
      if (voters < STURDY_VOTERS && !sturdy.isEmpty()) {
        add(
            group,
            "with " + count(voters, "voter") + " it survives the loss of no node",
            "add voters until it has three",
            Runbook.GROUP_FRAGILE);
      }
    }
    examinePlaces(sturdy, "on the machine ", "machines", node -> host(node.address()));
    if (view.sites().isEmpty()) {
      examinePlaces(sturdy, "in the zone ", "zones", this::zoneOf);
    }
  }

  /**
   * @param placeOf empty = not known
   */
  private void examinePlaces(
      List<Group> groups, String where, String plural, Function<Node, String> placeOf) {
    Function<Group, List<String>> places =
        group -> group.voters().stream().map(Member::node).map(placeOf).toList();
    if (groups.stream().map(places).noneMatch(MaintenanceFindings::survivesAnyLoss)) {
      return;
    }
    for (Group group : groups) {
      List<String> own = places.apply(group).stream().distinct().toList();
      if (own.size() == 1 && !own.getFirst().isEmpty()) {
        add(
            group,
            "all its voters are " + where + own.getFirst(),
            "move two of them to other " + plural,
            Runbook.GROUP_FRAGILE);
      }
    }
  }

  private static boolean survivesAnyLoss(List<String> places) {
    return !places.contains("")
        && places.stream()
            .allMatch(place -> 2 * Collections.frequency(places, place) < places.size());
  }

  private String zoneOf(Node node) {
    return Optional.ofNullable(view.overview()).stream()
        .flatMap(overview -> overview.nodes().stream())
        .filter(recorded -> recorded.id() == node.id())
        .map(Overview.Node::zone)
        .findFirst()
        .orElse("");
  }

  private static String host(String address) {
    return address.substring(
        address.lastIndexOf('/') + 1,
        Math.max(address.lastIndexOf('/') + 1, address.lastIndexOf(':')));
  }

  private void examineTime(Group group) {
    Member leader = group.leader();
    long aheadMillis = leader == null ? 0 : leader.replica().getTimeAheadMillis();
    if (aheadMillis >= TIME_AHEAD_MILLIS) {
      add(
          group,
          "its time is " + about(aheadMillis) + " ahead of its nodes' clocks, so keys expire late",
          "check the clocks; if they are right, that ends by itself in "
              + about(CATCH_UP_FACTOR * aheadMillis),
          Runbook.TIME_AHEAD);
    }
  }

  private void examine(BackupTargetStatus target) {
    String name = target.getName();
    examineTasks("the service for " + name, target.getFailingTasksList());
    if (target.getLate()) {
      // No command to paste: the only one, which retires the target, would just end the warning.
      add(
          "the target " + name,
          target.hasRestorableAgeMillis()
              ? "its newest restorable point is more than "
                  + about(target.getLimitMillis())
                  + " old"
              : "it has no backup that can be restored",
          (target.getContinuous() ? "see to flotilla backup run" : "take a backup")
              + ", or if you have given it up, see flotilla backup retire",
          Runbook.BACKUP_OLD);
    }
  }

  private void examineTasks(Node node) {
    examineTasks(node.name(), node.status().getFailingTasksList());
  }

  private void examineTasks(BalancerStatus balancer) {
    examineTasks("the balancer on " + host(balancer.getAddress()), balancer.getFailingTasksList());
  }

  private void examineTasks(String process, List<FailingTask> tasks) {
    for (FailingTask task : tasks) {
      add(
          process,
          "its task " + task.getName() + " keeps failing: " + task.getProblem(),
          "remove the cause, which its log shows; the task is repeated",
          Runbook.TASK_FAILING);
    }
  }

  /** Rounded coarsely, so that groups share a finding, and its text does not change each second. */
  private static String about(long millis) {
    long seconds = Math.round(millis / 1e3);
    long minutes = Math.round(seconds / 60.0);
    long hours = Math.round(minutes / 60.0);
    if (hours >= 48) {
      return Math.round(hours / 24.0) + " days";
    }
    if (minutes >= 120) {
      return hours + " h";
    }
    return seconds >= 120 ? minutes + " min" : seconds + " s";
  }

  private static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private void add(Group group, String cause, String remedy, Runbook runbook) {
    List<String> name = List.of(group.name());
    findings.add(new Finding(Severity.WARN, name, name, cause, remedy, List.of(), runbook, 0));
  }

  private void add(String subject, String cause, String remedy, Runbook runbook) {
    findings.add(
        new Finding(
            Severity.WARN, List.of(), List.of(subject), cause, remedy, List.of(), runbook, 0));
  }
}
