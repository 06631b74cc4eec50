package dev.flotilla.control.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.balancers.BalancerSummary;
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
 * A cluster at one moment, joined from the status of its nodes.
 *
 * @param cluster the cluster's id; empty before any node answered
 * @param groups ascending by id
 * @param nodes ascending by id; those without an id come first
 * @param events since the previous view, ascending by time
 * @param overview the wanted state and the progress towards it; null until {@link #with} adds it
 * @param quotas empty until {@link #withQuotas} adds them
 * @param refusals empty until {@link #withRefusals} adds those that one reader may see
 * @param balancers empty until {@link #withBalancers} adds them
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
    List<BalancerSummary> balancers) {

  public static final ClusterView EMPTY =
      new ClusterView(
          0, "", List.of(), List.of(), List.of(), null, List.of(), List.of(), List.of());

  public ClusterView {
    groups = List.copyOf(groups);
    nodes = List.copyOf(nodes);
    events = List.copyOf(events);
  }

  /**
   * Joins the nodes' answers. A pure function.
   *
   * <p>If two replicas claim leadership, the one in the newer term wins. A group's members come
   * from its leader; without a leader, from the newest membership in any log; before any node
   * answered, from {@code known}.
   *
   * @param before supplies the last known status of silent nodes
   * @param known groups known to the caller; may be empty
   * @param answers by the address queried
   */
  public static ClusterView of(
      ClusterView before, long atMillis, List<GroupView> known, Map<String, NodeAnswer> answers) {
    return new ClusterJoin(before, atMillis, known, answers, ClusterJoin.NAMES_BY_ID).view();
  }

  /**
   * Adds what {@code meta} records. Groups and nodes that it has removed are left out, although a
   * node may still report them, and so are the events of a group that is not founded yet.
   */
  public ClusterView with(ClusterState state) {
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
        balancers);
  }

  public ClusterView withQuotas(List<QuotaStatus> found) {
    return new ClusterView(
        atMillis, cluster, groups, nodes, events, overview, found, refusals, balancers);
  }

  public ClusterView withRefusals(List<LimitRefusal> recent) {
    return new ClusterView(
        atMillis, cluster, groups, nodes, events, overview, quotas, recent, balancers);
  }

  public ClusterView withBalancers(List<BalancerSummary> known) {
    return new ClusterView(
        atMillis, cluster, groups, nodes, events, overview, quotas, refusals, known);
  }

  /** The status of the nodes that answer. */
  public NodeReports reports() {
    SortedMap<Integer, NodeStatus> answers = new TreeMap<>();
    nodes.stream().filter(Node::answers).forEach(node -> answers.put(node.id(), node.status()));
    return new NodeReports(answers);
  }

  /** From the leader of {@code meta} if it answers, because the backups' labels are its time. */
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

  /** By the id of the node. Without an {@link #overview}, no node is degraded or dead. */
  public SortedMap<Integer, HealthSummary> health() {
    SortedMap<Integer, HealthSummary> health = new TreeMap<>();
    if (overview == null) {
      HealthView.observed(nodes.stream().map(Node::id).filter(id -> id != 0).toList(), reports())
          .nodes()
          .forEach((id, node) -> health.put(id, HealthSummary.of(node)));
    } else {
      overview.nodes().forEach(node -> health.compute(node.id(), (_, _) -> node.health()));
    }
    return health;
  }

  private static GroupState stateOf(Group group, ClusterState state) {
    return state.specs().getOrDefault(group.id(), GroupSpec.getDefaultInstance()).getState();
  }

  /** What {@code meta} records of a group; empty without an {@link #overview}. */
  public Optional<Overview.Group> wanted(Group group) {
    return overview == null
        ? Optional.empty()
        : overview.groups().stream().filter(each -> each.id() == group.id()).findFirst();
  }

  /** Whether a group is still being founded, and so is not expected to have a leader. */
  public boolean isFounding(Group group) {
    return wanted(group).filter(wanted -> wanted.state().equals("founding")).isPresent();
  }

  /** The nodes that answer and have no replica; empty without an {@link #overview}. */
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

  /** Empty without an {@link #overview}, and without the setting {@code sites}. */
  public List<Site> sites() {
    return overview == null ? List.of() : overview.sites();
  }

  /** Between the zones; empty without an {@link #overview}. */
  public List<SiteRoundTrip> roundTrips() {
    return overview == null ? List.of() : overview.roundTrips();
  }

  /** The cluster's problems and their remedies. */
  public Diagnosis diagnosis() {
    return Diagnosis.of(this);
  }

  /** Restricts this view to one group; null keeps all groups. */
  public ClusterView only(@Nullable String group) {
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
            balancers);
  }

  public Optional<Group> group(int id) {
    return groups.stream().filter(group -> group.id() == id).findFirst();
  }

  public Optional<Node> node(int id) {
    return nodes.stream().filter(node -> node.id() == id).findFirst();
  }

  /**
   * A node.
   *
   * @param id 0 = an unreachable address that no other node lists
   * @param address {@code host:port} of its gRPC server; empty when unknown
   * @param sinceMillis wall-clock time of the last change of {@code answers}
   * @param problem why it does not answer; empty when it does
   * @param status its last answer; all fields are 0 or empty before the first
   */
  public record Node(
      int id,
      String name,
      String address,
      boolean answers,
      long sinceMillis,
      String problem,
      NodeStatus status) {}

  /**
   * A Raft group.
   *
   * @param kind defaults to {@code KV} for a group known only from node status, which has no kind
   * @param slots how many it owns; 0 when unknown
   * @param leader the reachable leader of the newest term; null = none
   * @param term the newest known
   * @param sinceMillis estimated wall-clock time of the last change in write availability
   * @param changing whether a change of members is in progress
   * @param members ascending by node
   * @param others replicas that are not members, or not yet; ascending by node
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

    /** Whether this is the control-plane group. Data requests do not depend on it. */
    boolean isMeta() {
      return GroupView.isMeta(name, kind);
    }

    Group since(long millis) {
      return new Group(id, name, kind, slots, leader, term, millis, changing, members, others);
    }

    public Optional<Member> member(int node) {
      return members.stream().filter(member -> member.node().id() == node).findFirst();
    }

    /** Voters, without those that a change in progress removes. */
    public List<Member> voters() {
      return members.stream().filter(member -> member.voter() && !member.leaving()).toList();
    }

    /** Voters that do not count towards a quorum now. */
    public List<Member> missingVoters() {
      return voters().stream()
          .filter(member -> !member.state().isActive() && !member.isHeardByLeader())
          .toList();
    }

    /** How many missing voters must return for a quorum; 0 = the group has one. */
    public int lackingForQuorum() {
      int voters = voters().size();
      return Math.max(0, voters / 2 + 1 - (voters - missingVoters().size()));
    }

    /** As in {@code 1 of 3 voters answers}. */
    String answeringVoters() {
      int voters = voters().size();
      int answering = voters - missingVoters().size();
      return answering + " of " + voters + " voters " + (answering == 1 ? "answers" : "answer");
    }

    public boolean hasQuorum() {
      return lackingForQuorum() == 0;
    }

    /** Whether the group has a quorum and a reachable leader whose state serves clients. */
    public boolean takesWrites() {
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
   * @param replica its last status; all fields are 0 or empty before the first
   * @param leaving an outgoing voter of a change in progress
   * @param lag entries of the leader's log that the replica is not known to have; null without a
   *     leader
   * @param sinceContactMillis since the last contact between it and the leader; null when unknown
   */
  public record Member(
      Node node,
      State state,
      ReplicaStatus replica,
      boolean voter,
      boolean leaving,
      @Nullable Long lag,
      @Nullable Long sinceContactMillis) {
    /** Longer than the time after which a leader without a quorum steps down. */
    private static final long RECENT_CONTACT_MILLIS = 2_000;

    /** Whether the node is unreachable from here but still responds to the group's leader. */
    boolean isHeardByLeader() {
      return state == State.UNREACHABLE
          && lag != null
          && sinceContactMillis != null
          && sinceContactMillis < RECENT_CONTACT_MILLIS;
    }

    /** Why the replica does not work, in a few words; empty when it does. */
    public String problem() {
      return node.answers() ? replica.getFailure() : node.problem();
    }
  }

  /** State of a replica, as it reports itself or as others see it. */
  public enum State {
    LEADER,
    FOLLOWER,
    CANDIDATE,
    LEARNER,
    /** Stopped after an error. */
    FAILED,
    /** Waits to become a member. */
    JOINING,
    /** Lost its data, so another incarnation of its node is registered. */
    REPLACED,
    REMOVED,
    /** Did not answer when last queried. */
    UNREACHABLE;

    /** Whether a voter in this state counts towards a quorum. */
    public boolean isActive() {
      return switch (this) {
        case LEADER, FOLLOWER, CANDIDATE, LEARNER -> true;
        case FAILED, JOINING, REPLACED, REMOVED, UNREACHABLE -> false;
      };
    }
  }
}
