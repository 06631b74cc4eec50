package dev.flotilla.client.cluster;

import dev.flotilla.client.cluster.ClusterEvent.Kind;
import dev.flotilla.client.cluster.ClusterEvent.Severity;
import dev.flotilla.client.cluster.ClusterView.Group;
import dev.flotilla.client.cluster.ClusterView.Member;
import dev.flotilla.client.cluster.ClusterView.Node;
import dev.flotilla.client.cluster.ClusterView.State;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Computes one {@link ClusterView}. */
final class ClusterJoin {
  static final IntFunction<String> NAMES_BY_ID = node -> "n" + node;

  private final ClusterView before;
  private final long atMillis;
  private final IntFunction<String> names;
  private final Map<Integer, GroupView> known = new TreeMap<>();

  /** Node ids by address, from members lists and the previous view. */
  private final Map<String, Integer> idsByAddress = new HashMap<>();

  private final Map<Integer, Node> nodes = new TreeMap<>();
  private final List<Node> unidentified = new ArrayList<>();

  ClusterJoin(
      ClusterView before,
      long atMillis,
      List<GroupView> known,
      Map<String, NodeAnswer> answers,
      IntFunction<String> names) {
    this.names = names;
    this.before = before;
    this.atMillis = atMillis;
    known.forEach(group -> this.known.put(group.id(), group));
    learnAddresses(answers);
    answers.forEach((address, answer) -> {
      if (answer instanceof NodeAnswer.Answered(NodeStatus status)) {
        nodes.put(status.getNode(), answering(address, status));
      }
    });
    answers.forEach((address, answer) -> {
      if (answer instanceof NodeAnswer.Unreachable(String reason)) {
        addSilent(address, reason);
      }
    });
  }

  private void learnAddresses(Map<String, NodeAnswer> answers) {
    before.nodes().forEach(node -> idsByAddress.put(node.address(), node.id()));
    known.values().stream()
        .flatMap(group -> group.members().stream())
        .forEach(member -> idsByAddress.put(member.address(), member.node()));
    answers.values().stream()
        .filter(NodeAnswer.Answered.class::isInstance)
        .flatMap(answer -> ((NodeAnswer.Answered) answer).status().getReplicasList().stream())
        .flatMap(replica -> replica.getMembersList().stream())
        .forEach(member -> idsByAddress.put(member.getAddress(), member.getNode()));
  }

  private Node answering(String address, NodeStatus status) {
    Node last = before.node(status.getNode()).orElse(null);
    long since = last != null && last.answers() ? last.sinceMillis() : atMillis;
    String name = status.getName().isEmpty() ? names.apply(status.getNode()) : status.getName();
    return new Node(status.getNode(), name, address, true, since, "", status);
  }

  private void addSilent(String address, String reason) {
    int id = idsByAddress.getOrDefault(address, 0);
    if (id == 0) {
      unidentified.add(
          new Node(0, address, address, false, atMillis, reason, NodeStatus.getDefaultInstance()));
    } else {
      nodes.putIfAbsent(id, silent(id, address, reason));
    }
  }

  private Node silent(int id, String address, String reason) {
    Node last = before.node(id).orElse(null);
    return last == null
        ? new Node(
            id, names.apply(id), address, false, atMillis, reason, NodeStatus.getDefaultInstance())
        : new Node(
            id,
            last.name(),
            address,
            false,
            last.answers() ? atMillis : last.sinceMillis(),
            reason,
            last.status());
  }

  ClusterView view() {
    TreeSet<Integer> ids = new TreeSet<>(known.keySet());
    nodes.values().stream()
        .flatMap(node -> node.status().getReplicasList().stream())
        .forEach(replica -> ids.add(replica.getGroup()));
    List<Group> groups = ids.stream().map(this::group).toList();
    List<Node> all = new ArrayList<>(unidentified);
    all.addAll(nodes.values());
    String cluster =
        nodes.values().stream()
            .map(node -> node.status().getCluster())
            .filter(id -> !id.isEmpty())
            .findFirst()
            .orElse(before.cluster());
    return new ClusterView(atMillis, cluster, groups, all, events(groups));
  }

  /** A replica and the node that hosts it. */
  private record Hosted(Node node, ReplicaStatus replica) {
    boolean leads() {
      return node.answers() && replica.getRole() == Role.ROLE_LEADER;
    }

    /** Orders replicas by how current their membership is; the last is the most current. */
    static final Comparator<Hosted> BY_RECENCY =
        Comparator.comparing(Hosted::leads)
            .thenComparingLong(hosted -> hosted.leads() ? hosted.replica.getTerm() : 0)
            .thenComparingLong(hosted -> hosted.replica.getMembershipTerm())
            .thenComparingLong(hosted -> hosted.replica.getMembershipIndex());
  }

  private Group group(int id) {
    Map<Integer, Hosted> hosted = new TreeMap<>();
    for (Node node : nodes.values()) {
      node.status().getReplicasList().stream()
          .filter(replica -> replica.getGroup() == id)
          .forEach(replica -> hosted.put(node.id(), new Hosted(node, replica)));
    }
    GroupView expected = known.get(id);
    Hosted best = hosted.values().stream().max(Hosted.BY_RECENCY).orElse(null);
    Hosted leader = best != null && best.leads() ? best : null;
    List<Member> members = new ArrayList<>();
    for (MemberStatus member : membership(expected, best)) {
      Hosted replica = hosted.remove(member.getNode());
      if (replica == null) {
        Node node = nodes.get(member.getNode());
        replica =
            new Hosted(
                node != null
                    ? node
                    : silent(member.getNode(), member.getAddress(), "its address is not known"),
                ReplicaStatus.getDefaultInstance());
      }
      members.add(member(replica, state(replica), member.getVoter(), member.getLeaving(), leader));
    }
    List<Member> others = new ArrayList<>();
    for (Hosted other : hosted.values()) {
      // A replica that was unreachable when it was removed does not know of its removal.
      State state = state(other);
      others.add(member(other, state.isActive() ? State.REMOVED : state, false, false, leader));
    }
    long term =
        Math.max(
            expected == null ? 0 : expected.term(),
            members.stream().mapToLong(member -> member.replica().getTerm()).max().orElse(0));
    Group group =
        new Group(
            id,
            expected != null ? expected.name() : best == null ? "" : best.replica().getGroupName(),
            expected == null ? GroupKind.KV : expected.kind(),
            expected == null ? 0 : expected.slots(),
            leader == null
                ? null
                : members.stream()
                    .filter(member -> member.node().equals(leader.node()))
                    .findFirst()
                    .orElse(null),
            term,
            atMillis,
            best != null
                && best.replica().getMembersCount() > 0
                && !best.replica().getMembershipSettled(),
            members,
            others);
    return group.since(since(group));
  }

  /** When the group last became available or unavailable for writes. */
  private long since(Group group) {
    Group last = before.group(group.id()).orElse(null);
    if (last != null && last.takesWrites() == group.takesWrites()) {
      return last.sinceMillis();
    }
    if (group.leader() != null) {
      return atMillis;
    }
    long leaderlessMillis =
        group.members().stream()
            .filter(member -> member.node().answers())
            .mapToLong(ClusterJoin::leaderlessMillis)
            .min()
            .orElse(0);
    // A former leader's "time since leader contact" includes the time it was leader.
    return Math.max(last == null ? 0 : before.atMillis(), atMillis - leaderlessMillis);
  }

  private static long leaderlessMillis(Member member) {
    Long sinceContact = member.sinceContactMillis();
    return sinceContact == null ? member.node().status().getUptimeMillis() : sinceContact;
  }

  private static List<MemberStatus> membership(@Nullable GroupView known, @Nullable Hosted best) {
    if (best != null && best.replica().getMembersCount() > 0) {
      return best.replica().getMembersList();
    }
    return known == null
        ? List.of()
        : known.members().stream()
            .map(member ->
                MemberStatus.newBuilder()
                    .setNode(member.node())
                    .setAddress(member.address())
                    .setVoter(member.voter())
                    .build())
            .toList();
  }

  private static Member member(
      Hosted hosted, State state, boolean voter, boolean leaving, @Nullable Hosted leader) {
    ReplicaStatus replica = hosted.replica();
    Long lag = null;
    Long sinceContact = null;
    if (leader == null) {
      if (hosted.node().answers() && replica.hasSinceLeaderContactMillis()) {
        sinceContact = replica.getSinceLeaderContactMillis();
      }
    } else if (hosted.node().equals(leader.node())) {
      lag = 0L;
      sinceContact = 0L;
    } else {
      PeerProgress progress = progress(leader.replica(), hosted.node().id());
      if (progress != null) {
        lag = Math.max(0, leader.replica().getLastIndex() - progress.getMatchIndex());
        sinceContact = progress.getSinceContactMillis();
      }
    }
    return new Member(hosted.node(), state, replica, voter, leaving, lag, sinceContact);
  }

  private static @Nullable PeerProgress progress(ReplicaStatus leader, int node) {
    return leader.getPeersList().stream()
        .filter(peer -> peer.getNode() == node)
        .findFirst()
        .orElse(null);
  }

  private static State state(Hosted hosted) {
    ReplicaStatus replica = hosted.replica();
    if (!hosted.node().answers()) {
      return State.UNREACHABLE;
    }
    if (replica.getGroup() == 0) {
      return State.JOINING; // the node runs, but does not host the group yet
    }
    if (replica.getRole() == Role.ROLE_FAILED) {
      return State.FAILED;
    }
    return switch (replica.getMembershipStatus()) {
      case MEMBERSHIP_STATUS_JOINING -> State.JOINING;
      case MEMBERSHIP_STATUS_REPLACED -> State.REPLACED;
      case MEMBERSHIP_STATUS_REMOVED -> State.REMOVED;
      case MEMBERSHIP_STATUS_MEMBER, MEMBERSHIP_STATUS_UNSPECIFIED, UNRECOGNIZED ->
          switch (replica.getRole()) {
            case ROLE_LEADER -> State.LEADER;
            case ROLE_CANDIDATE -> State.CANDIDATE;
            case ROLE_LEARNER -> State.LEARNER;
            case ROLE_FAILED -> State.FAILED;
            case ROLE_FOLLOWER, ROLE_UNSPECIFIED, UNRECOGNIZED -> State.FOLLOWER;
          };
    };
  }

  /**
   * Events reported by nodes, and changes of reachability and leadership since the previous view.
   */
  private List<ClusterEvent> events(List<Group> groups) {
    List<ClusterEvent> events = new ArrayList<>();
    for (Node node : nodes.values()) {
      Optional<Node> last = before.node(node.id());
      if (last.isPresent() && last.get().answers() != node.answers()) {
        events.add(reachability(node));
      }
      if (node.answers()) {
        node.status().getEventsList().stream()
            .map(event -> ClusterEvent.of(node.name(), event))
            .flatMap(Optional::stream)
            .forEach(events::add);
      }
    }
    groups.forEach(group ->
        before.group(group.id()).flatMap(last -> availability(last, group)).ifPresent(events::add));
    events.sort(Comparator.comparingLong(ClusterEvent::atMillis));
    return events;
  }

  private ClusterEvent reachability(Node node) {
    return new ClusterEvent(
        atMillis,
        node.answers() ? Kind.REACHABLE : Kind.UNREACHABLE,
        node.answers() ? Severity.INFO : Severity.BAD,
        null,
        node.name(),
        0,
        node.name() + (node.answers() ? " answers again" : " does not answer"));
  }

  /** The event for a change in the group's write availability, if any. */
  private Optional<ClusterEvent> availability(Group last, Group now) {
    if (last.hasQuorum() && !now.hasQuorum()) {
      Severity severity = now.isMeta() ? Severity.WARN : Severity.BAD;
      return Optional.of(
          event(now, Kind.QUORUM_LOST, severity, " takes no writes: " + now.answeringVoters()));
    }
    if (last.leader() != null && now.leader() == null) {
      return Optional.of(event(now, Kind.LEADERLESS, Severity.WARN, " has no leader that answers"));
    }
    return !last.takesWrites() && now.takesWrites()
        ? Optional.of(
            event(
                now,
                Kind.AVAILABLE,
                Severity.INFO,
                " takes writes again, after " + (atMillis - last.sinceMillis()) / 1_000 + " s"))
        : Optional.empty();
  }

  private ClusterEvent event(Group group, Kind kind, Severity severity, String text) {
    return new ClusterEvent(
        atMillis, kind, severity, group.name(), null, group.term(), group.name() + text);
  }
}
