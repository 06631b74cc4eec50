package dev.flotilla.control.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.text.Failures;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.cluster.NodeAnswer.Unreachable;
import dev.flotilla.control.operations.Overview;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A cluster's problems and their remedies, as shown by the command line, the readiness probe and
 * the dashboard. A diagnosis is a pure function of a {@link ClusterView}.
 *
 * @param findings the problems, most severe first; empty if the cluster is healthy
 * @param lostShare the fraction of all keys whose group accepts no writes, or 0 if the groups'
 *     slots are unknown
 * @param conclusion a one-sentence summary for the whole cluster
 */
public record Diagnosis(List<Finding> findings, double lostShare, String conclusion) {
  /** A voter this many entries behind its leader counts as lagging. */
  static final long LAG_THRESHOLD_ENTRIES = 10_000;

  static final long SLOW_FSYNC_MICROS = 100_000;

  /** An election that takes longer is considered stuck. */
  static final long STUCK_ELECTION_MILLIS = 5_000;

  /**
   * How long a quorum must be lost before {@code flotilla recover} is suggested. A recovery may
   * lose writes, so it must not be suggested while nodes are merely restarting.
   */
  private static final long OUTAGE_MILLIS = 60_000;

  /** A move, which normally takes seconds, is stuck after running or failing for this long. */
  static final long STUCK_MOVE_SECONDS = 60;

  private static final int MAX_LISTED_NAMES = 4;

  private static final Phrase ITS_LEADER = Phrase.of("{its|their} leader ");

  private static final String FREE_SPACE_REMEDY = "free space outside the node's folder";

  public Diagnosis {
    findings = List.copyOf(findings);
  }

  /** Returns whether every group that stores client data accepts writes. */
  public boolean isServing() {
    return findings.stream().noneMatch(finding -> finding.severity() == Severity.BAD);
  }

  /**
   * Diagnoses a cluster.
   *
   * @param balancerFailures why connections to balancers have failed, by their names, if known
   */
  public static Diagnosis of(
      ClusterView view, Installation installation, Map<String, ConnectFailure> balancerFailures) {
    return new Examination(view, installation).diagnosis(balancerFailures);
  }

  /** Formats names as {@code g1, g2 and g3}, or {@code g1, g2, g3 and 7 more}. */
  public static String formatList(List<String> names, String conjunction) {
    int size = names.size();
    if (size <= 1) {
      return String.join("", names);
    }
    int shown = size <= MAX_LISTED_NAMES ? size - 1 : MAX_LISTED_NAMES - 1;
    String last = size <= MAX_LISTED_NAMES ? names.getLast() : size - shown + " more";
    return String.join(", ", names.subList(0, shown)) + " " + conjunction + " " + last;
  }

  private static final class Examination {
    private final ClusterView view;
    private final Installation installation;
    private final ConnectionFindings connections;
    private final NodeDownFindings down;

    private final HealthFindings health;

    private final List<Finding> findings = new ArrayList<>();

    /** Stopped nodes already mentioned in a finding about a group. */
    private final Set<Integer> reportedNodes = new HashSet<>();

    Examination(ClusterView view, Installation installation) {
      this.view = view;
      this.installation = installation;
      this.connections = new ConnectionFindings(installation);
      this.down = new NodeDownFindings(view, installation);
      this.health = new HealthFindings(view);
    }

    Diagnosis diagnosis(Map<String, ConnectFailure> balancerFailures) {
      List<Group> unavailable =
          view.groups().stream()
              .filter(group -> !isWritable(group) && !view.isBootstrapping(group))
              .toList();
      unavailable.forEach(this::examine);
      view.nodes().forEach(this::examine);
      view.groups().stream().filter(Group::acceptsWrites).forEach(this::examineMembers);
      Overview overview = view.overview();
      if (overview != null) {
        overview.progress().moves().forEach(this::examine);
        // Report only "active" nodes. The others are paused for maintenance or being removed, and
        // so are expected to stop.
        overview.nodes().stream()
            .filter(
                node -> node.groups().isEmpty() && !node.answers() && node.state().equals("active"))
            .forEach(this::examineSpare);
      }
      GroupLocks.listFrom(view).forEach(this::examine);
      findings.addAll(MaintenanceFindings.of(view));
      findings.addAll(SiteFindings.of(view));
      findings.addAll(QuotaFindings.of(view));
      findings.addAll(LimitFindings.of(view));
      findings.addAll(NearlyFullFindings.of(view));
      findings.addAll(
          new BalancerFindings(installation, balancerFailures, reachesCluster())
              .of(view.balancers()));
      double share = unavailable.stream().mapToInt(Group::slots).sum() / (double) Slots.COUNT;
      Comparator<Finding> worstFirst =
          Comparator.comparing(Finding::severity).reversed().thenComparing(Finding::runbook);
      return new Diagnosis(
          merged().stream().map(this::locate).sorted(worstFirst).toList(),
          share,
          conclusion(unavailable, share));
    }

    /** Says where the finding's nodes run, and fits its commands to the installation. */
    private Finding locate(Finding finding) {
      List<String> places =
          view.nodes().stream()
              .filter(node -> finding.subjects().contains(node.name()))
              .filter(node -> !finding.remedy().contains(installation.where(node.address())))
              .map(node -> node.name() + " runs" + installation.where(node.address()))
              .toList();
      return finding.with(
          places.isEmpty() ? "" : " (" + formatList(places, "and") + ")",
          finding.commands().stream().map(installation::inShell).toList());
    }

    private static boolean isWritable(Group group) {
      return group.acceptsWrites()
          && group.leader() != null
          && !group.leader().node().status().getDiskFull();
    }

    /** Clients do not depend on the metadata group, or on a {@code KV} group without slots. */
    private boolean hasData(Group group) {
      boolean ownsNoSlots =
          group.kind() == GroupKind.KV
              && view.desiredState(group).filter(wanted -> wanted.slots() == 0).isPresent();
      return !group.isMeta() && !ownsNoSlots;
    }

    private void examine(Overview.RunningMove move) {
      if (move.seconds() >= STUCK_MOVE_SECONDS) {
        findings.add(
            new Finding(
                Severity.WARN,
                List.of(move.source(), move.target()),
                List.of(move.source()),
                Phrase.of("{its move|their moves} of slots to ")
                    .then(move.target())
                    .then(Phrase.of(" {does|do} not end"))
                    .then(move.trouble().isEmpty() ? "" : ": " + move.trouble()),
                Phrase.of(
                    "remove the cause, and the {move goes on by itself|moves go on by themselves}"),
                List.of("flotilla groups"),
                Runbook.MOVE_STUCK,
                view.atMillis() - 1_000 * move.seconds()));
      }
    }

    /** Omits the locks' age, so that the text is stable and several groups' findings can merge. */
    private void examine(GroupLocks locks) {
      List<String> down =
          view.groups().stream()
              .filter(group -> group.kind() == GroupKind.KV && hasData(group))
              .filter(group -> !group.acceptsWrites() && !view.isBootstrapping(group))
              .map(Group::name)
              .toList();
      if (!locks.isStuck(view, !down.isEmpty())) {
        return;
      }
      findings.add(
          new Finding(
              Severity.WARN,
              List.of(locks.group()),
              List.of(locks.group()),
              Phrase.plain("a transaction has kept keys locked for 10 s or more"),
              down.isEmpty()
                  ? Phrase.of(
                      "check that {its leader reaches|their leaders reach} the leaders of all other groups")
                  : Phrase.plain(
                      "bring back " + formatList(down, "and") + ", which may have to decide it"),
              List.of(),
              Runbook.LOCK_STUCK,
              view.atMillis() - locks.oldestLockMillis()));
    }

    private String conclusion(List<Group> unavailable, double share) {
      if (view.groups().isEmpty()) {
        return "No group is known.";
      }
      List<String> data = unavailable.stream().filter(this::hasData).map(Group::name).toList();
      if (data.isEmpty() && !unavailable.isEmpty()) {
        return "Every group with data takes writes" + caveat();
      }
      if (!unavailable.isEmpty()) {
        String names = formatList(data, "and");
        String keys =
            share == 0 ? "" : String.format(Locale.ROOT, ": %.0f %% of all keys", 100 * share);
        return names + (data.size() == 1 ? " takes" : " take") + " no writes" + keys + ".";
      }
      return "Every group takes writes"
          + (findings.isEmpty() ? " and all members answer." : caveat());
    }

    private String caveat() {
      List<String> needingAttention =
          subjects(findings.stream().filter(each -> each.runbook() != Runbook.CATCHING_UP));
      if (needingAttention.isEmpty() && !findings.isEmpty()) {
        List<String> nodes = subjects(findings.stream());
        return ", and "
            + formatList(nodes, "and")
            + (nodes.size() == 1 ? " is" : " are")
            + " catching up.";
      }
      return ", but "
          + formatList(needingAttention, "and")
          + (needingAttention.size() == 1 ? " needs" : " need")
          + " attention.";
    }

    private static List<String> subjects(Stream<Finding> findings) {
      return findings.flatMap(finding -> finding.subjects().stream()).distinct().toList();
    }

    /** Explains why a group accepts no writes. */
    private void examine(Group group) {
      int shortfall = group.quorumShortfall();
      Member leader = group.leader();
      Node unreachableLeader =
          leader == null ? health.unreachableLiveLeader(group).orElse(null) : null;
      Optional<ConnectFailure> failure =
          group.voters().stream()
              .flatMap(member -> connections.failureOf(member.node()).stream())
              .findFirst()
              .filter(_ -> shortfall > 0 || unreachableLeader != null);
      if (failure.isPresent()) {
        // The findings about the nodes have the commands.
        add(
            group,
            Phrase.plain(group.describeReachableVoters() + ", and a voter " + failure.get().text()),
            connections.remedy(failure.get()).text(),
            List.of(),
            Runbook.NO_LEADER);
      } else if (unreachableLeader != null) {
        reportedNodes.add(unreachableLeader.id());
        boolean isolatedFromBalancers = health.isIsolatedFromBalancers(unreachableLeader);
        add(
            group,
            isolatedFromBalancers
                ? Phrase.of("no balancer reaches {its|their} leader ")
                    .then(unreachableLeader.name())
                : ITS_LEADER
                    .then(unreachableLeader.name())
                    .then(Phrase.of(" does not answer here, but {its|their} followers hear it")),
            "check the network from "
                + (isolatedFromBalancers ? "the balancers" : "here")
                + " to "
                + unreachableLeader.address(),
            List.of(),
            Runbook.NODE_DEGRADED);
      } else if (shortfall > 0) {
        examineQuorumLoss(group, shortfall);
      } else if (leader == null) {
        boolean stuck = view.atMillis() - group.sinceMillis() >= STUCK_ELECTION_MILLIS;
        add(
            group,
            Phrase.plain(
                group.describeReachableVoters()
                    + (stuck ? ", but elect no leader" : " and elect a leader")),
            stuck
                ? "check the network between them, and their disks"
                : "wait, that takes a second or two",
            List.of("flotilla members " + group.name()),
            Runbook.NO_LEADER_SEEN);
      } else if (leader.node().status().getDiskFull()) {
        Phrase cause =
            Phrase.plain("the disk of ").then(ITS_LEADER).then(leader.node().name() + " is full");
        String address = leader.node().address();
        add(
            group,
            cause,
            FREE_SPACE_REMEDY + installation.where(address),
            installation.diskUsage(address),
            Runbook.DISK_FULL);
      } else {
        // The reason is empty if the leader has applied nothing yet.
        String reason = leader.replica().getOutOfService();
        add(
            group,
            ITS_LEADER.then(leader.node().name() + (reason.isEmpty() ? " begins" : " " + reason)),
            "wait; if it lasts, look at the log of " + located(leader.node()),
            List.of(),
            Runbook.NO_LEADER);
      }
    }

    private void examineQuorumLoss(Group group, int shortfall) {
      List<Member> stopped =
          group.missingVoters().stream()
              .filter(
                  member -> member.state() == State.UNREACHABLE || member.state() == State.FAILED)
              .toList();
      List<Node> unreachable =
          stopped.stream().map(Member::node).filter(node -> !node.answers()).toList();
      List<String> down = unreachable.stream().map(Node::name).toList();
      String recover =
          "flotilla recover "
              + group.name()
              + (down.isEmpty() ? "" : " --lost " + String.join(",", down))
              + " --dry-run";
      if (stopped.size() < shortfall && hasNoCommittedData()) {
        add(
            group,
            Phrase.plain("no node that answers holds any data"),
            "if the cluster is new, run flotilla init, and if every disk is lost, see flotilla restore",
            List.of(),
            Runbook.NO_LEADER);
        return;
      }
      if (stopped.size() < shortfall) {
        add(
            group,
            Phrase.of("too few voters hold {its|their} data"),
            "if they lost it, keep every disk as it is, and see flotilla recover",
            List.of(recover),
            Runbook.NO_LEADER);
        return;
      }
      stopped.forEach(member -> reportedNodes.add(member.node().id()));
      String remedy = startRemedy(stopped, shortfall);
      List<String> commands = new ArrayList<>();
      // A local node starts in the foreground. Elsewhere, any of the machines may be gone.
      unreachable.stream()
          .filter(node -> restartIfHung(node).isEmpty() && !isPaused(node))
          .limit(installation.kind() == Installation.Kind.LOCAL ? shortfall : Long.MAX_VALUE)
          .forEach(node -> commands.add(installation.startNode(node.name(), node.address())));
      unreachable.forEach(node -> restartIfHung(node).ifPresent(commands::add));
      unreachable.forEach(
          node -> installation.nodeOutput(node.name(), node.address()).ifPresent(commands::add));
      if (!down.isEmpty()
          && !hasNoCommittedData()
          && view.atMillis() - group.sinceMillis() >= OUTAGE_MILLIS) {
        remedy += ", or if that data is lost for good, see flotilla recover";
        commands.add(recover);
      }
      add(
          group,
          Phrase.plain(group.describeReachableVoters()),
          remedy,
          commands,
          Runbook.NO_LEADER);
    }

    private Optional<String> restartIfHung(Node node) {
      return installation
          .restartHungNode(node.name(), node.address())
          .filter(_ -> reachesCluster() && node.is(Unreachable.Kind.TIMED_OUT));
    }

    private boolean isPaused(Node node) {
      return installation.resumesByHand() && node.is(Unreachable.Kind.TIMED_OUT);
    }

    /** An observer that reaches no node may itself be cut off, and must advise no restarts. */
    private boolean reachesCluster() {
      return view.nodes().stream().anyMatch(Node::answers);
    }

    /** Returns whether some node responds, but none has a committed entry to recover from. */
    private boolean hasNoCommittedData() {
      return reachesCluster()
          && view.nodes().stream()
              .flatMap(node -> node.status().getReplicasList().stream())
              .allMatch(replica -> replica.getCommitIndex() == 0 && replica.getAppliedIndex() == 0);
    }

    /** Returns a remedy such as {@code start n2 or n4}. A failed replica's node must restart. */
    private String startRemedy(List<Member> stopped, int needed) {
      if (needed > 1 && needed < stopped.size()) {
        List<String> all = stopped.stream().map(member -> located(member.node())).toList();
        return "start " + needed + " of " + formatList(all, "and");
      }
      List<String> names = new ArrayList<>();
      String verb = "";
      for (Member member : stopped) {
        boolean runs = member.state() == State.FAILED || restartIfHung(member.node()).isPresent();
        String next = isPaused(member.node()) ? Installation.RESUME : runs ? "restart " : "start ";
        names.add((next.equals(verb) ? "" : next) + located(member.node()));
        verb = next;
      }
      return formatList(names, needed == 1 ? "or" : "and");
    }

    private String located(Node node) {
      return node.name() + installation.where(node.address());
    }

    private void examine(Node node) {
      Optional<Finding> healthFinding = health.of(node);
      if (!node.answers()) {
        List<String> groups = NodeDownFindings.names(down.groupsOf(node));
        connections
            .failureOf(node)
            .map(failure -> connections.of(node.name(), groups, failure))
            .or(() -> healthFinding)
            .or(() -> down.of(node).filter(_ -> !reportedNodes.contains(node.id())))
            .ifPresent(findings::add);
        return;
      }
      boolean leads =
          view.groups().stream()
              .map(Group::leader)
              .anyMatch(leader -> leader != null && leader.node().equals(node));
      if (node.status().getDiskFull() && !leads) {
        add(
            node,
            List.of(),
            Phrase.of("{its disk is|their disks are} full"),
            new Phrase(FREE_SPACE_REMEDY, "free space outside the nodes' folders")
                .then(installation.where(node.address())),
            installation.diskUsage(node.address()),
            Runbook.DISK_FULL);
      }
      HealthFindings.writeStall(node).ifPresent(findings::add);
      healthFinding.ifPresent(findings::add);
    }

    private void examineSpare(Overview.Node node) {
      view.nodes().stream()
          .filter(polled -> polled.id() == node.id() || polled.address().equals(node.address()))
          .filter(polled -> !polled.answers() && connections.failureOf(polled).isEmpty())
          .findFirst()
          .ifPresent(polled -> findings.add(down.ofSpare(node, polled)));
    }

    private void examineMembers(Group group) {
      for (Member member : group.voters()) {
        Long lag = member.lag();
        if (member.state() == State.FAILED) {
          add(
              member.node(),
              List.of(group.name()),
              Phrase.of("{its replica|their replicas} of ")
                  .then(group.name() + " stopped: " + Failures.withoutClassNames(member.problem())),
              Phrase.of("save {its log|their logs}, then restart {it|them}")
                  .then(installation.where(member.node().address())),
              installation.restartNode(member.node().name(), member.node().address()).stream()
                  .toList(),
              Runbook.REPLICA_FAILED);
        } else if (member.node().answers() && !member.state().isActive()) {
          add(
              member.node(),
              List.of(group.name()),
              Phrase.of("{it has lost its|they have lost their} data of ").then(group.name()),
              Phrase.of("wait until the leader has sent {it|the data} again"),
              List.of(),
              Runbook.FOLLOWER_SILENT);
        } else if (lag != null && lag >= LAG_THRESHOLD_ENTRIES && member.node().answers()) {
          add(
              member.node(),
              List.of(group.name()),
              Phrase.of("{it is|they are} far behind the leader of ").then(group.name()),
              Phrase.of(
                  "wait; if {it does|they do} not catch up, compare {its disk|their disks} and load with the others"),
              List.of(),
              Runbook.FOLLOWER_LAGGING);
        }
      }
    }

    private void add(
        Group group, Phrase cause, String remedy, List<String> commands, Runbook runbook) {
      findings.add(
          new Finding(
              hasData(group) ? Severity.BAD : Severity.WARN,
              List.of(group.name()),
              List.of(group.name()),
              cause,
              Phrase.plain(remedy),
              commands,
              runbook,
              // Without an answer from any member, now or earlier, the start is unknown.
              group.members().stream().allMatch(member -> member.node().status().getNode() == 0)
                  ? 0
                  : group.sinceMillis()));
    }

    private void add(
        Node node,
        List<String> groups,
        Phrase cause,
        Phrase remedy,
        List<String> commands,
        Runbook runbook) {
      findings.add(
          new Finding(
              Severity.WARN,
              groups,
              List.of(node.name()),
              cause,
              remedy,
              commands,
              runbook,
              node.answers() ? 0 : node.sinceMillis()));
    }

    /** Merges findings with the same cause and remedy. */
    private List<Finding> merged() {
      Map<List<Object>, Finding> merged = new LinkedHashMap<>();
      for (Finding finding : findings) {
        merged.merge(
            List.of(finding.severity(), finding.cause(), finding.remedy(), finding.runbook()),
            finding,
            (one, other) ->
                new Finding(
                    one.severity(),
                    union(one.groups(), other.groups()),
                    union(one.subjects(), other.subjects()),
                    one.cause(),
                    one.remedy(),
                    one.ofSeveral(),
                    one.commands(),
                    one.runbook(),
                    Math.min(one.sinceMillis(), other.sinceMillis())));
      }
      return List.copyOf(merged.values());
    }

    private static List<String> union(List<String> one, List<String> other) {
      return Stream.concat(one.stream(), other.stream()).distinct().toList();
    }
  }
}
