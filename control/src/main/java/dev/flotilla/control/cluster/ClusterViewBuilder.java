package dev.flotilla.control.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.cluster.ClusterEvent.Kind;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterView.Group;
import dev.flotilla.control.cluster.ClusterView.Member;
import dev.flotilla.control.cluster.ClusterView.Node;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.control.cluster.NodeAnswer.Unreachable;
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
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link ClusterView} by merging the nodes' responses to one status poll with the previous
 * view. A {@link GroupView} supplies a group's members if no replica reports them.
 */
final class ClusterViewBuilder {
  static final IntFunction<String> NAMES_BY_ID = node -> "n" + node;

  private final ClusterView previous;
  private final long atMillis;
  private final IntFunction<String> fallbackNames;
  private final Map<Integer, GroupView> knownGroups = new TreeMap<>();

  /** The node ids by address, collected from group memberships and the previous view. */
  private final Map<String, Integer> idsByAddress = new HashMap<>();

  private final Map<Integer, Node> nodes = new TreeMap<>();
  private final List<Node> nodesWithoutId = new ArrayList<>();

  ClusterViewBuilder(
      ClusterView previous,
      long atMillis,
      List<GroupView> knownGroups,
      Map<String, NodeAnswer> answers,
      IntFunction<String> fallbackNames) {
    this.fallbackNames = fallbackNames;
    this.previous = previous;
    this.atMillis = atMillis;
    knownGroups.forEach(group -> this.knownGroups.put(group.id(), group));
    indexAddresses(answers);
    answers.forEach((address, answer) -> {
      if (answer instanceof NodeAnswer.Answered(NodeStatus status)) {
        nodes.put(status.getNode(), reachableNode(address, status));
      }
    });
    answers.forEach((address, answer) -> {
      if (answer instanceof Unreachable reason) {
        addUnreachable(address, reason);
      }
    });
  }

  private void indexAddresses(Map<String, NodeAnswer> answers) {
    previous.nodes().forEach(node -> idsByAddress.put(node.address(), node.id()));
    knownGroups.values().stream()
        .flatMap(group -> group.members().stream())
        .forEach(member -> idsByAddress.put(member.address(), member.node()));
    answers.values().stream()
        .flatMap(ClusterViewBuilder::membersListedIn)
        .forEach(member -> idsByAddress.put(member.getAddress(), member.getNode()));
  }

  /** Returns the members of all groups that the responding node hosts. */
  static Stream<MemberStatus> membersListedIn(NodeAnswer answer) {
    return answer instanceof NodeAnswer.Answered(NodeStatus status)
        ? status.getReplicasList().stream().flatMap(replica -> replica.getMembersList().stream())
        : Stream.empty();
  }

  private Node reachableNode(String address, NodeStatus status) {
    Node last = previous.node(status.getNode()).orElse(null);
    long since = last != null && last.answers() ? last.sinceMillis() : atMillis;
    String name =
        status.getName().isEmpty() ? fallbackNames.apply(status.getNode()) : status.getName();
    return new Node(status.getNode(), name, address, /* answers= */ true, since, null, status);
  }

  private void addUnreachable(String address, Unreachable reason) {
    int id = idsByAddress.getOrDefault(address, 0);
    if (id == 0) {
      nodesWithoutId.add(neverSeenNode(0, address, address, reason));
    } else {
      nodes.putIfAbsent(id, unreachableNode(id, address, reason));
    }
  }

  private Node unreachableNode(int id, String address, Unreachable reason) {
    Node last =
        previous
            .node(id)
            .orElseGet(() -> neverSeenNode(id, fallbackNames.apply(id), address, reason));
    long since = last.answers() ? atMillis : last.sinceMillis();
    return new Node(id, last.name(), address, /* answers= */ false, since, reason, last.status());
  }

  private Node neverSeenNode(int id, String name, String address, Unreachable reason) {
    return new Node(
        id, name, address, /* answers= */ false, atMillis, reason, NodeStatus.getDefaultInstance());
  }

  ClusterView view() {
    return view(_ -> true);
  }

  /** {@code hasAcceptedWrites} tests whether a group accepted writes in any earlier view. */
  ClusterView view(IntPredicate hasAcceptedWrites) {
    TreeSet<Integer> ids = new TreeSet<>(knownGroups.keySet());
    nodes.values().stream()
        .flatMap(node -> node.status().getReplicasList().stream())
        .forEach(replica -> ids.add(replica.getGroup()));
    List<Group> groups = ids.stream().map(this::group).toList();
    List<Node> all = new ArrayList<>(nodesWithoutId);
    all.addAll(nodes.values());
    String cluster =
        nodes.values().stream()
            .map(node -> node.status().getCluster())
            .filter(id -> !id.isEmpty())
            .findFirst()
            .orElse(previous.cluster());
    List<ClusterEvent> events = events(groups, hasAcceptedWrites);
    // The last four components do not come from the status poll, and start empty.
    return new ClusterView(
        atMillis, cluster, groups, all, events, null, List.of(), List.of(), List.of(), List.of());
  }

  /** A replica and the node that hosts it. */
  private record HostedReplica(Node node, ReplicaStatus replica) {
    boolean leads() {
      return node.answers() && replica.getRole() == Role.ROLE_LEADER;
    }

    /** Orders replicas by how current their membership is; the last is the most current. */
    static final Comparator<HostedReplica> BY_RECENCY =
        Comparator.comparing(HostedReplica::leads)
            .thenComparingLong(hosted -> hosted.leads() ? hosted.replica.getTerm() : 0)
            .thenComparingLong(hosted -> hosted.replica.getMembershipTerm())
            .thenComparingLong(hosted -> hosted.replica.getMembershipIndex());
  }

  private Group group(int id) {
    Map<Integer, HostedReplica> hosted = new TreeMap<>();
    for (Node node : nodes.values()) {
      node.status().getReplicasList().stream()
          .filter(replica -> replica.getGroup() == id)
          .forEach(replica -> hosted.put(node.id(), new HostedReplica(node, replica)));
    }
    HostedReplica best = hosted.values().stream().max(HostedReplica.BY_RECENCY).orElse(null);
    HostedReplica leader = best != null && best.leads() ? best : null;
    ReplicaStatus newest = best == null ? ReplicaStatus.getDefaultInstance() : best.replica();
    // A previously unknown group is assumed to be of the kind that owns slots (KV).
    GroupView expected =
        knownGroups.getOrDefault(
            id, new GroupView(id, newest.getGroupName(), GroupKind.KV, List.of()));
    boolean hasMembership = newest.getMembersCount() > 0;
    List<Member> members = new ArrayList<>();
    Member leading = null;
    long term = expected.term();
    for (MemberStatus listed : hasMembership ? newest.getMembersList() : membership(expected)) {
      HostedReplica replica =
          Objects.requireNonNullElseGet(
              hosted.remove(listed.getNode()), () -> missingReplica(listed));
      members.add(member(replica, state(replica), listed.getVoter(), listed.getLeaving(), leader));
      term = Math.max(term, replica.replica().getTerm());
      if (replica.equals(leader)) {
        leading = members.getLast();
      }
    }
    List<Member> nonMembers = new ArrayList<>();
    for (HostedReplica other : hosted.values()) {
      // A replica that was unreachable when it was removed still reports an active role, such as
      // follower. Show it as removed.
      State state = state(other);
      nonMembers.add(
          member(
              other,
              state.isActive() ? State.REMOVED : state,
              /* voter= */ false,
              /* leaving= */ false,
              leader));
    }
    boolean membershipChanging = hasMembership && !newest.getMembershipSettled();
    Group group =
        new Group(
            id,
            expected.name(),
            expected.kind(),
            expected.slots(),
            leading,
            term,
            atMillis,
            membershipChanging,
            members,
            nonMembers);
    return group.withSinceMillis(availabilityChangedAt(group));
  }

  /** Returns a placeholder for a member whose node has reported no replica of the group. */
  private HostedReplica missingReplica(MemberStatus member) {
    Node node = nodes.get(member.getNode());
    if (node == null) {
      node =
          unreachableNode(
              member.getNode(), member.getAddress(), Unreachable.other("its address is not known"));
    }
    return new HostedReplica(node, ReplicaStatus.getDefaultInstance());
  }

  /** Returns the time at which the group last became available or unavailable for writes. */
  private long availabilityChangedAt(Group group) {
    Group last = previous.group(group.id()).orElse(null);
    if (last != null && last.acceptsWrites() == group.acceptsWrites()) {
      return last.sinceMillis();
    }
    if (group.leader() != null) {
      return atMillis;
    }
    long leaderlessMillis =
        group.members().stream()
            .filter(member -> member.node().answers())
            .mapToLong(ClusterViewBuilder::leaderlessMillis)
            .min()
            .orElse(0);
    // A former leader has had no contact with another leader since before its own term, which would
    // overstate the outage. So date the outage no earlier than the previous poll.
    return Math.max(previous.atMillis(), atMillis - leaderlessMillis);
  }

  private static long leaderlessMillis(Member member) {
    Long sinceContact = member.sinceContactMillis();
    return sinceContact == null ? member.node().status().getUptimeMillis() : sinceContact;
  }

  private static List<MemberStatus> membership(GroupView knownGroups) {
    return knownGroups.members().stream()
        .map(member ->
            MemberStatus.newBuilder()
                .setNode(member.node())
                .setAddress(member.address())
                .setVoter(member.voter())
                .build())
        .toList();
  }

  /** A member is {@code leaving} if it is only in the outgoing half of a joint configuration. */
  private static Member member(
      HostedReplica hosted,
      State state,
      boolean voter,
      boolean leaving,
      @Nullable HostedReplica leader) {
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
      for (PeerProgress peer : leader.replica().getPeersList()) {
        if (peer.getNode() == hosted.node().id()) {
          lag = Math.max(0, leader.replica().getLastIndex() - peer.getMatchIndex());
          sinceContact = peer.getSinceContactMillis();
        }
      }
    }
    return new Member(hosted.node(), state, replica, voter, leaving, lag, sinceContact);
  }

  private static State state(HostedReplica hosted) {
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

  /** Returns the nodes' events, and the changes of reachability and leadership since last time. */
  private List<ClusterEvent> events(List<Group> groups, IntPredicate hasAcceptedWrites) {
    List<ClusterEvent> events = new ArrayList<>();
    Map<Integer, String> groupNames = new HashMap<>();
    groups.forEach(group -> groupNames.put(group.id(), group.name()));
    EventFormatter formatter = new EventFormatter(groupNames);
    for (Node node : nodes.values()) {
      Optional<Node> last = previous.node(node.id());
      // A node's first response is not a recovery from an outage. An empty status means that the
      // node had never responded.
      if (last.isPresent()
          && last.get().answers() != node.answers()
          && !last.get().status().equals(NodeStatus.getDefaultInstance())) {
        events.add(reachabilityEvent(node));
      }
      if (node.answers()) {
        node.status().getEventsList().stream()
            .map(event -> ClusterEvent.of(node.name(), event, formatter))
            .flatMap(Optional::stream)
            // A mass deletion is listed once, even if several nodes report it.
            .filter(event -> event.kind() != Kind.MASS_DELETION || !events.contains(event))
            .forEach(events::add);
      }
    }
    groups.forEach(group ->
        previous
            .group(group.id())
            .flatMap(last -> availabilityEvent(last, group))
            // A group's first election is not a recovery from an outage.
            .filter(event -> event.kind() != Kind.AVAILABLE || hasAcceptedWrites.test(group.id()))
            .ifPresent(events::add));
    events.sort(Comparator.comparingLong(ClusterEvent::atMillis));
    return events;
  }

  private ClusterEvent reachabilityEvent(Node node) {
    return node.answers()
        ? event(node, Kind.REACHABLE, Severity.INFO, " answers again")
        : event(node, Kind.UNREACHABLE, Severity.BAD, " does not answer");
  }

  /** Returns the event for a change in the group's write availability, if any. */
  private Optional<ClusterEvent> availabilityEvent(Group last, Group now) {
    if (last.hasQuorum() && !now.hasQuorum()) {
      // Data requests do not depend on the metadata group.
      Severity severity = now.isMeta() ? Severity.WARN : Severity.BAD;
      return event(
          now, Kind.QUORUM_LOST, severity, " takes no writes: " + now.describeReachableVoters());
    }
    if (last.leader() != null && now.leader() == null) {
      return event(now, Kind.LEADERLESS, Severity.WARN, " has no leader that answers");
    }
    long seconds = (atMillis - last.sinceMillis()) / 1_000;
    return !last.acceptsWrites() && now.acceptsWrites()
        ? event(now, Kind.AVAILABLE, Severity.INFO, " takes writes again, after " + seconds + " s")
        : Optional.empty();
  }

  private ClusterEvent event(Node node, Kind kind, Severity severity, String text) {
    return new ClusterEvent(atMillis, kind, severity, null, node.name(), 0, node.name() + text);
  }

  private Optional<ClusterEvent> event(Group group, Kind kind, Severity severity, String text) {
    String name = group.name();
    return Optional.of(
        new ClusterEvent(atMillis, kind, severity, name, null, group.term(), name + text));
  }
}
