package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.control.cluster.NodeAnswer.Unreachable;
import dev.flotilla.control.health.HealthSummary;
import dev.flotilla.control.operations.Overview;
import java.util.List;
import java.util.Optional;

/** Reports the nodes that do not respond. */
record NodeDownFindings(ClusterView view, Installation installation) {
  private static final long RECENT_FAILURE_MILLIS = 5_000;

  /** Returns the finding about an unreachable node, or empty if the node is no voter. */
  Optional<Finding> of(Node node) {
    List<Group> groups = groupsOf(node);
    if (groups.isEmpty()) {
      return Optional.empty();
    }
    // A leader's recent contact with the node suggests that the node is alive, and only the
    // network from here has failed. But if the node has only just stopped responding, that
    // contact may predate a crash. The id in the status is 0 if the node has never responded.
    boolean isRecent =
        node.status().getNode() != 0
            && view.atMillis() - node.sinceMillis() < RECENT_FAILURE_MILLIS;
    if (!isRecent && groups.stream().anyMatch(group -> isReachableByLeader(group, node))) {
      return Optional.of(
          new Finding(
              Severity.WARN,
              names(groups),
              List.of(node.name()),
              Phrase.plain(node.problem())
                  .then(Phrase.of(" here, but {its leader hears it|their leaders hear them}")),
              Phrase.plain("check the network from here to " + node.address()),
              List.of(),
              Runbook.NODE_DOWN,
              node.sinceMillis()));
    }
    List<String> endangered =
        names(
            groups.stream()
                .filter(group -> group.acceptsWrites() && !toleratesVoterLoss(group))
                .toList());
    String next =
        endangered.isEmpty()
            ? ""
            : ", and the next loss stops " + Diagnosis.formatList(endangered, "and");
    return Optional.of(down(node.name(), node, names(groups), next, since(node, groups)));
  }

  /**
   * Reports an unreachable node that has no replicas. No group lists such a node, so the poll may
   * know only its address.
   */
  Finding ofSpare(Overview.Node node, Node polled) {
    HealthSummary summary = node.health();
    long since = summary == null ? 0 : summary.sinceMillis();
    return down(node.name(), polled, List.of(), ", and has no replicas", since);
  }

  /** Returns the groups in which the node votes. */
  List<Group> groupsOf(Node node) {
    return view.groups().stream()
        .filter(group -> group.member(node.id()).map(Member::voter).orElse(false))
        .toList();
  }

  private Finding down(String name, Node node, List<String> groups, String detail, long since) {
    Installation.Remedy remedy =
        installation.nodeDown(name, node.address(), node.is(Unreachable.Kind.TIMED_OUT));
    return new Finding(
        Severity.WARN,
        groups,
        List.of(name),
        Phrase.plain(node.problem() + detail),
        Phrase.plain(remedy.text()),
        remedy.commands(),
        Runbook.NODE_DOWN,
        since);
  }

  /**
   * Returns when the node went down, or 0 if that is unknown. The time in the metadata group comes
   * first, because it is the same for every observer and survives elections.
   */
  private long since(Node node, List<Group> groups) {
    HealthSummary recorded = view.overview() == null ? null : view.health().get(node.id());
    if (recorded != null
        && recorded.sinceMillis() > 0
        && List.of("suspect", "dead").contains(recorded.state())) {
      return recorded.sinceMillis();
    }
    return groups.stream()
        .flatMap(group -> group.member(node.id()).stream())
        .map(Member::sinceContactMillis)
        .filter(sinceContact -> sinceContact != null && sinceContact < view.atMillis())
        .mapToLong(sinceContact -> view.atMillis() - sinceContact)
        .min()
        .orElse(node.status().getNode() == 0 ? 0 : node.sinceMillis());
  }

  private static boolean isReachableByLeader(Group group, Node node) {
    return group.member(node.id()).map(Member::isReachableByLeaderOnly).orElse(false);
  }

  private static boolean toleratesVoterLoss(Group group) {
    int voters = group.voters().size();
    return voters - group.missingVoters().size() - 1 > voters / 2;
  }

  static List<String> names(List<Group> groups) {
    return groups.stream().map(Group::name).toList();
  }
}
