package dev.flotilla.control.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.net.ConnectFailure;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.NodeAnswer.Unreachable;
import dev.flotilla.control.health.HealthSummary;
import dev.flotilla.control.health.HealthView;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.Site;
import dev.flotilla.control.operations.SiteRoundTrip;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.load.v1.LimitRefusal;
import dev.flotilla.proto.load.v1.NearlyFullLimit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time view of a cluster, merged from the status of its nodes.
 *
 * @param cluster the cluster's id, or empty until a node has responded
 * @param groups the groups, sorted by id
 * @param nodes the nodes, sorted by id; nodes without an id come first
 * @param events the events since the previous view, oldest first
 * @param overview the desired state and the progress towards it, or null until {@link #withState}
 *     adds it
 * @param quotas the storage quotas, or empty until {@link #withQuotas} adds them
 * @param refusals the Redis commands recently rejected for exceeding a limit, or empty until {@link
 *     #withRefusals} adds those that the requesting user may see
 * @param nearlyFull the balancers' limits that are nearly full, or empty until {@link
 *     #withNearlyFull} adds them
 * @param balancers the balancers, or empty until {@link #withBalancers} adds them
 */
public record ClusterView(
    long atMillis,
    String cluster,
    List<Group> groups,
    List<Node> nodes,
    List<ClusterEvent> events,
    @Nullable Overview overview,
    List<QuotaStatus> quotas,
    List<LimitRefusal> refusals,
    List<NearlyFullLimit> nearlyFull,
    List<BalancerSummary> balancers) {

  public static final ClusterView EMPTY =
      new ClusterView(
          0, "", List.of(), List.of(), List.of(), null, List.of(), List.of(), List.of(), List.of());

  public ClusterView {
    groups = List.copyOf(groups);
    nodes = List.copyOf(nodes);
    events = List.copyOf(events);
  }

  /**
   * Merges the nodes' responses into a view. This method is a pure function.
   *
   * <p>If two replicas claim leadership, the one with the higher term wins. A group's members come
   * from its leader, or without a leader from the newest membership in any log, or from {@code
   * known} if no node has responded yet.
   *
   * @param before the previous view, which supplies the last known status of unreachable nodes
   * @param known the groups known to the caller; may be empty
   * @param answers the responses, by queried address
   */
  public static ClusterView of(
      ClusterView before, long atMillis, List<GroupView> known, Map<String, NodeAnswer> answers) {
    return new ClusterViewBuilder(before, atMillis, known, answers, ClusterViewBuilder.NAMES_BY_ID)
        .view();
  }

  /**
   * Returns a copy that includes the cluster state stored in the metadata group. Removed groups and
   * nodes are omitted even if a node still reports them. Externally observed events are omitted for
   * them, and for a group that is still bootstrapping.
   */
  public ClusterView withState(ClusterState state) {
    Predicate<Node> isRemoved =
        node ->
            state.nodes().getOrDefault(node.id(), NodeSpec.getDefaultInstance()).getState()
                == NodeState.NODE_STATE_REMOVED;
    Set<String> withoutEvents =
        groups.stream()
            .filter(group ->
                stateOf(group, state) == GroupState.GROUP_STATE_REMOVED
                    || stateOf(group, state) == GroupState.GROUP_STATE_FOUNDING)
            .map(Group::name)
            .collect(Collectors.toSet());
    Set<String> removedNodes =
        nodes.stream().filter(isRemoved).map(Node::name).collect(Collectors.toSet());
    return new ClusterView(
        atMillis,
        cluster,
        groups.stream()
            .filter(group -> stateOf(group, state) != GroupState.GROUP_STATE_REMOVED)
            .toList(),
        nodes.stream().filter(isRemoved.negate()).toList(),
        events.stream()
            .filter(event ->
                !event.kind().isObservedExternally()
                    || !(withoutEvents.contains(event.group())
                        || removedNodes.contains(event.node())))
            .toList(),
        Overview.of(state, reports(), atMillis),
        quotas,
        refusals,
        nearlyFull,
        balancers);
  }

  public ClusterView withQuotas(List<QuotaStatus> found) {
    return new ClusterView(
        atMillis, cluster, groups, nodes, events, overview, found, refusals, nearlyFull, balancers);
  }

  public ClusterView withRefusals(List<LimitRefusal> recent) {
    return new ClusterView(
        atMillis, cluster, groups, nodes, events, overview, quotas, recent, nearlyFull, balancers);
  }

  public ClusterView withNearlyFull(List<NearlyFullLimit> limits) {
    return new ClusterView(
        atMillis, cluster, groups, nodes, events, overview, quotas, refusals, limits, balancers);
  }

  public ClusterView withBalancers(List<BalancerSummary> known) {
    return new ClusterView(
        atMillis, cluster, groups, nodes, events, overview, quotas, refusals, nearlyFull, known);
  }

  /** Returns the status of the nodes that responded. */
  public NodeReports reports() {
    SortedMap<Integer, NodeStatus> answers = new TreeMap<>();
    nodes.stream().filter(Node::answers).forEach(node -> answers.put(node.id(), node.status()));
    return new NodeReports(answers);
  }

  /** Prefers the report of the metadata group's leader, whose clock gives backups their times. */
  public Optional<BackupStatus> backup() {
    List<Member> meta =
        groups.stream().filter(Group::isMeta).flatMap(group -> group.members().stream()).toList();
    Stream<Node> leader =
        meta.stream().filter(member -> member.state() == State.LEADER).map(Member::node);
    return Stream.of(leader, meta.stream().map(Member::node), nodes.stream())
        .flatMap(candidates -> candidates)
        .filter(node -> node.answers() && node.status().hasBackup())
        .map(node -> node.status().getBackup())
        .findFirst();
  }

  /** Returns each node's health, by id. Without an {@link #overview}, none is degraded or dead. */
  public SortedMap<Integer, HealthSummary> health() {
    SortedMap<Integer, HealthSummary> health = new TreeMap<>();
    if (overview == null) {
      HealthView.fromPoll(nodes.stream().map(Node::id).filter(id -> id != 0).toList(), reports())
          .nodes()
          .forEach((id, node) -> health.put(id, HealthSummary.of(node)));
    } else {
      overview.nodes().forEach(node -> health.compute(node.id(), (_, _) -> node.health()));
    }
    return health;
  }

  private static GroupState stateOf(Group group, ClusterState state) {
    return state.groupSpecs().getOrDefault(group.id(), GroupSpec.getDefaultInstance()).getState();
  }

  /** Returns the group's desired state, or empty without an {@link #overview}. */
  public Optional<Overview.Group> desiredState(Group group) {
    return overview == null
        ? Optional.empty()
        : overview.groups().stream().filter(each -> each.id() == group.id()).findFirst();
  }

  /** Returns whether the group is still bootstrapping, and so is not expected to have a leader. */
  public boolean isBootstrapping(Group group) {
    return desiredState(group).filter(desired -> desired.state().equals("founding")).isPresent();
  }

  /** Returns the reachable nodes that have no replica, or none without an {@link #overview}. */
  public List<String> spareNodes() {
    if (overview == null) {
      return List.of();
    }
    Set<String> answering =
        overview.nodes().stream()
            .filter(Overview.Node::answers)
            .map(Overview.Node::name)
            .collect(Collectors.toSet());
    return overview.spareNodes().stream().filter(answering::contains).toList();
  }

  /** Returns the sites, or none without an {@link #overview} or the {@code sites} setting. */
  public List<Site> sites() {
    return overview == null ? List.of() : overview.sites();
  }

  /** Returns the round-trip times between zones, or none without an {@link #overview}. */
  public List<SiteRoundTrip> roundTrips() {
    return overview == null ? List.of() : overview.roundTrips();
  }

  /** Returns the problems of a cluster that runs on this machine, and their remedies. */
  public Diagnosis diagnosis() {
    return diagnosis(Installation.LOCAL);
  }

  public Diagnosis diagnosis(Installation installation) {
    return Diagnosis.of(this, installation, Map.of());
  }

  /** Restricts this view to one group; null keeps all groups. */
  public ClusterView restrictTo(@Nullable String group) {
    return group == null
        ? this
        : new ClusterView(
            atMillis,
            cluster,
            groups.stream().filter(each -> each.name().equals(group)).toList(),
            nodes,
            events,
            overview,
            quotas,
            refusals,
            nearlyFull,
            balancers);
  }

  public Optional<Group> group(int id) {
    return groups.stream().filter(group -> group.id() == id).findFirst();
  }

  public Optional<Node> node(int id) {
    return nodes.stream().filter(node -> node.id() == id).findFirst();
  }

  /**
   * A node, as seen by the latest poll.
   *
   * @param id the node's id, or 0 for an unreachable address that no other node lists
   * @param address the {@code host:port} of the node's gRPC server, or empty if unknown
   * @param answers whether the node responded
   * @param sinceMillis the wall-clock time at which the node last became reachable or unreachable
   * @param unreachable why the node is unreachable, or null if it responded
   * @param status the last response; all fields are 0 or empty before the first
   */
  public record Node(
      int id,
      String name,
      String address,
      boolean answers,
      long sinceMillis,
      @Nullable Unreachable unreachable,
      NodeStatus status) {
    /** Returns why the node is unreachable, for people, or an empty string if it responded. */
    public String problem() {
      return unreachable == null ? "" : unreachable.reason();
    }

    boolean is(Unreachable.Kind kind) {
      return unreachable != null && unreachable.kind() == kind;
    }

    public Optional<ConnectFailure> connectFailure() {
      return Optional.ofNullable(unreachable).map(Unreachable::connectFailure);
    }
  }

  /**
   * A Raft group.
   *
   * @param kind the type of state machine. Node status omits it, so a group known only from there
   *     defaults to {@code KV}, the kind that stores keys by slot
   * @param slots the number of slots that the group owns, or 0 if unknown
   * @param leader the reachable leader with the highest term, or null if there is none
   * @param term the highest known term
   * @param sinceMillis the estimated wall-clock time of the last change in write availability
   * @param changing whether a membership change is in progress
   * @param members the members, sorted by node id
   * @param others the replicas that are no longer or not yet members, sorted by node id
   */
  public record Group(
      int id,
      String name,
      GroupKind kind,
      int slots,
      @Nullable Member leader,
      long term,
      long sinceMillis,
      boolean changing,
      List<Member> members,
      List<Member> others) {

    public Group {
      members = List.copyOf(members);
      others = List.copyOf(others);
    }

    /** Returns whether this is the metadata group, on which data requests do not depend. */
    public boolean isMeta() {
      return GroupView.isMeta(name, kind);
    }

    Group withSinceMillis(long millis) {
      return new Group(id, name, kind, slots, leader, term, millis, changing, members, others);
    }

    public Optional<Member> member(int node) {
      return members.stream().filter(member -> member.node().id() == node).findFirst();
    }

    /** Returns the voters, except those that a membership change is removing. */
    public List<Member> voters() {
      return members.stream().filter(member -> member.voter() && !member.leaving()).toList();
    }

    /** Returns the voters that currently do not count towards a quorum. */
    public List<Member> missingVoters() {
      return voters().stream()
          .filter(member -> !member.state().isActive() && !member.isReachableByLeaderOnly())
          .toList();
    }

    /** Returns how many missing voters must return to restore a quorum, or 0 if there is one. */
    public int quorumShortfall() {
      int voters = voters().size();
      return Math.max(0, voters / 2 + 1 - (voters - missingVoters().size()));
    }

    /** Returns a text such as {@code 1 of 3 voters answers}. */
    String describeReachableVoters() {
      int voters = voters().size();
      int answering = voters - missingVoters().size();
      return answering + " of " + voters + " voters " + (answering == 1 ? "answers" : "answer");
    }

    public boolean hasQuorum() {
      return quorumShortfall() == 0;
    }

    /** Returns whether the group has a quorum and a reachable leader that is serving clients. */
    public boolean acceptsWrites() {
      return leader != null
          && leader.replica().getAppliedIndex() > 0
          && leader.replica().getOutOfService().isEmpty()
          && hasQuorum();
    }

    public long commitIndex() {
      return members.stream()
          .mapToLong(member -> member.replica().getCommitIndex())
          .max()
          .orElse(0);
    }
  }

  /**
   * A replica of a group.
   *
   * @param replica the last reported status; all fields are 0 or empty before the first report
   * @param leaving whether the replica is an outgoing voter of a membership change in progress
   * @param lag the number of the leader's log entries that the replica is not known to have, or
   *     null without a leader
   * @param sinceContactMillis the time since the last contact between the replica and the leader,
   *     or null if unknown
   */
  public record Member(
      Node node,
      State state,
      ReplicaStatus replica,
      boolean voter,
      boolean leaving,
      @Nullable Long lag,
      @Nullable Long sinceContactMillis) {
    /** The limit exceeds the time after which a leader without a quorum steps down. */
    private static final long RECENT_CONTACT_MILLIS = 2_000;

    /** Returns whether the node is unreachable from here but responds to the group's leader. */
    boolean isReachableByLeaderOnly() {
      return state == State.UNREACHABLE
          && lag != null
          && sinceContactMillis != null
          && sinceContactMillis < RECENT_CONTACT_MILLIS;
    }

    /** Returns why the replica is not working, or an empty string if it is. */
    public String problem() {
      return node.answers() ? replica.getFailure() : node.problem();
    }
  }

  /** The state of a replica, as reported by the replica or observed by the poller. */
  public enum State {
    LEADER,
    FOLLOWER,
    CANDIDATE,
    LEARNER,
    /** The replica stopped after an error. */
    FAILED,
    /** The replica is waiting to become a member. */
    JOINING,
    /** The replica lost its data, so the group does not recognize its new incarnation. */
    REPLACED,
    REMOVED,
    /** The node did not respond to the last poll. */
    UNREACHABLE;

    /** Returns whether a voter in this state counts towards a quorum. */
    public boolean isActive() {
      return switch (this) {
        case LEADER, FOLLOWER, CANDIDATE, LEARNER -> true;
        case FAILED, JOINING, REPLACED, REMOVED, UNREACHABLE -> false;
      };
    }
  }
}
