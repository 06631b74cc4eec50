package dev.flotilla.control.cluster;

import dev.flotilla.common.task.Tasks;
import dev.flotilla.common.text.Failures;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.proto.admin.v1.BackupTargetStatus;
import dev.flotilla.proto.admin.v1.BalancerStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.health.v1.FailingTask;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds the problems in a {@link Diagnosis} that do not affect clients yet: groups without fault
 * tolerance, group clocks that are ahead of the wall clock, overdue backups and failing tasks.
 */
final class MaintenanceFindings {
  /** How far ahead a group's clock is reported: more than normal clock skew and message delay. */
  private static final long TIME_AHEAD_MILLIS = 60_000;

  /** A clock that is ahead runs one eighth slower, so a correction takes eight times the offset. */
  private static final int CATCH_UP_FACTOR = 8;

  private static final int MIN_FAULT_TOLERANT_VOTERS = 3;

  /** The silence after which a learner counts as stuck. Leaders contact it many times a second. */
  private static final long STUCK_LEARNER_MILLIS = 10_000;

  private static final Phrase CATCHING_UP =
      Phrase.of("{it is|they are} catching up, and will then vote");

  private final ClusterView view;
  private final List<Finding> findings = new ArrayList<>();

  private MaintenanceFindings(ClusterView view) {
    this.view = view;
  }

  static List<Finding> of(ClusterView view) {
    MaintenanceFindings all = new MaintenanceFindings(view);
    all.examineFaultTolerance();
    view.groups().forEach(all::examineTime);
    view.backup().ifPresent(backup -> backup.getTargetsList().forEach(all::examineBackupTarget));
    view.nodes().stream().filter(Node::answers).forEach(all::examineTasks);
    view.nodes().stream()
        .filter(Node::answers)
        .flatMap(node -> node.status().getBalancersList().stream())
        .forEach(all::examineTasks);
    return all.findings;
  }

  /**
   * Reports groups that would not survive the loss of one node, machine or zone. If no group would
   * survive it, the setup is assumed to be intentional, as on a laptop.
   */
  private void examineFaultTolerance() {
    List<Group> groups =
        view.groups().stream()
            .filter(group -> !group.voters().isEmpty() && !view.isBootstrapping(group))
            .toList();
    List<Group> faultTolerant =
        groups.stream()
            .filter(group -> group.voters().size() >= MIN_FAULT_TOLERANT_VOTERS)
            .toList();
    for (Group group : groups) {
      if (group.voters().size() < MIN_FAULT_TOLERANT_VOTERS && !faultTolerant.isEmpty()) {
        examineFewVoters(group);
      }
    }
    examineFailureDomains(
        faultTolerant, "on the machine ", "machines", node -> host(node.address()));
    // Zones that are configured as sites (data centres) are checked by SiteFindings instead.
    if (view.sites().isEmpty()) {
      examineFailureDomains(faultTolerant, "in the zone ", "zones", this::zoneOf);
    }
  }

  private void examineFewVoters(Group group) {
    int voters = group.voters().size();
    List<Member> pending = pendingVoters(group);
    List<String> stuck =
        pending.stream()
            .filter(MaintenanceFindings::isStuck)
            .map(each -> each.node().name())
            .toList();
    if (voters + pending.size() - stuck.size() >= MIN_FAULT_TOLERANT_VOTERS) {
      for (Member member : pending) {
        if (!isStuck(member)) {
          findings.add(
              new Finding(
                  Severity.WARN,
                  List.of(group.name()),
                  List.of(member.node().name()),
                  CATCHING_UP,
                  Phrase.plain("nothing needs doing"),
                  List.of(),
                  Runbook.CATCHING_UP,
                  0));
        }
      }
      return;
    }
    String remedyPrefix =
        stuck.isEmpty()
            ? ""
            : "see why "
                + Diagnosis.formatList(stuck, "and")
                + (stuck.size() == 1 ? " does" : " do")
                + " not catch up, or ";
    add(
        group,
        Phrase.plain("with " + formatCount(voters, "voter"))
            .then(Phrase.of(" {it survives|each they survive} the loss of no node")),
        Phrase.plain(remedyPrefix).then(Phrase.of("add voters until {it|each} has three")),
        Runbook.GROUP_FRAGILE);
  }

  /**
   * Returns the learners that will become additional voters, rather than replace a member, once
   * they have caught up. A leader demotes a voter that has lost its data to such a learner.
   */
  private static List<Member> pendingVoters(Group group) {
    return group.members().stream()
        .map(Member::replica)
        .max(Comparator.comparingLong(ReplicaStatus::getMembershipIndex))
        .stream()
        .flatMap(newest -> newest.getMembersList().stream())
        .filter(memberStatus -> memberStatus.getPromote() && memberStatus.getReplaces() == 0)
        .flatMap(memberStatus -> group.member(memberStatus.getNode()).stream())
        .filter(member -> !group.voters().contains(member))
        .toList();
  }

  private static boolean isStuck(Member learner) {
    Long sinceContact = learner.sinceContactMillis();
    return !learner.node().answers()
        || learner.state() == State.FAILED
        || learner.node().status().getDiskFull()
        || (sinceContact != null && sinceContact >= STUCK_LEARNER_MILLIS);
  }

  /** Reports groups whose voters are all in one failure domain. An empty domain is unknown. */
  private void examineFailureDomains(
      List<Group> groups, String where, String plural, Function<Node, String> domainOf) {
    Function<Group, List<String>> domains =
        group -> group.voters().stream().map(Member::node).map(domainOf).toList();
    if (groups.stream().map(domains).noneMatch(MaintenanceFindings::survivesAnyLoss)) {
      return;
    }
    for (Group group : groups) {
      List<String> distinctDomains = domains.apply(group).stream().distinct().toList();
      if (distinctDomains.size() == 1 && !distinctDomains.getFirst().isEmpty()) {
        add(
            group,
            Phrase.of("all {its|their} voters are ").then(where + distinctDomains.getFirst()),
            Phrase.of("move two {of them|voters of each} to other ").then(plural),
            Runbook.GROUP_FRAGILE);
      }
    }
  }

  private static boolean survivesAnyLoss(List<String> domains) {
    return !domains.contains("")
        && domains.stream()
            .allMatch(domain -> 2 * Collections.frequency(domains, domain) < domains.size());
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
          Phrase.of(
              "{its|their} time is "
                  + formatRoughDuration(aheadMillis)
                  + " ahead of {its|their} nodes' clocks, so times to live last up to a seventh longer"),
          Phrase.plain(
              "check the clocks; if they are right, that ends by itself in "
                  + formatRoughDuration(CATCH_UP_FACTOR * aheadMillis)),
          Runbook.TIME_AHEAD);
    }
  }

  /** Reports a target's overdue backups, and the failing tasks of its writer. */
  private void examineBackupTarget(BackupTargetStatus target) {
    String name = target.getName();
    examineTasks("the backup service for " + name, target.getFailingTasksList());
    if (target.getLate()) {
      // No command is suggested. The only candidate, flotilla backup retire, makes the cluster
      // forget the target, which would merely silence the warning.
      add(
          "the backup target " + name,
          target.hasRestorableAgeMillis()
              ? Phrase.of(
                      "{its newest restorable point is|their newest restorable points are} more than ")
                  .then(formatRoughDuration(target.getLimitMillis()) + " old")
              : Phrase.of("{it has|they have} no backup that can be restored"),
          Phrase.of(
              (target.getContinuous() ? "see to flotilla backup run" : "take a backup")
                  + ", or if you have given {it|them} up, see flotilla backup retire"),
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
      if (task.getName().equals(Tasks.NATIVE_LIBRARIES)) {
        add(
            process,
            Phrase.of("{it runs|they run} slower without ").then(task.getProblem()),
            Phrase.of("remove the cause that event=native-fallback in {its log|their logs} names,")
                .then(Phrase.of(" and restart {it|them}")),
            Runbook.TASK_FAILING);
        continue;
      }
      add(
          process,
          Phrase.of("{its|their} task ")
              .then(
                  task.getName()
                      + " keeps failing: "
                      + Failures.withoutClassNames(task.getProblem())),
          Phrase.of(
              "remove the cause, which {its log shows|their logs show}; the task is repeated"),
          Runbook.TASK_FAILING);
    }
  }

  /**
   * Formats a duration coarsely, so that the findings of several groups can be merged and their
   * text does not change every second.
   */
  private static String formatRoughDuration(long millis) {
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

  private static String formatCount(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private void add(Group group, Phrase cause, Phrase remedy, Runbook runbook) {
    List<String> name = List.of(group.name());
    findings.add(new Finding(Severity.WARN, name, name, cause, remedy, List.of(), runbook, 0));
  }

  private void add(String subject, Phrase cause, Phrase remedy, Runbook runbook) {
    findings.add(
        new Finding(
            Severity.WARN, List.of(), List.of(subject), cause, remedy, List.of(), runbook, 0));
  }
}
