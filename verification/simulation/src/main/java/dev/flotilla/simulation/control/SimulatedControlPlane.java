package dev.flotilla.simulation.control;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.move.MoveSettings;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.InitialClusterState;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.control.v1.NodeState;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Settings;
import dev.flotilla.proto.kv.v1.Survey;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production control plane in every simulated node process, and reports when it has
 * converged. The driver (the control loop on the metadata group's leader) performs moves (slot
 * migrations) until the slot table matches the consistent-hash ring. The ring assigns each slot to
 * its desired group.
 */
public final class SimulatedControlPlane {
  private final World world;

  /** Supplies the current cluster state, which it rebuilds from the metadata group's log. */
  private final MetadataChecker metaChecker;

  private final InitialClusterState initialState;

  /** Drops, delays and replays the steps of moves, and triggers faults at chosen steps. */
  private final StepInterceptor stepInterceptor;

  /** The simulated administrator who reconfigures the cluster. */
  private final Operator operator;

  private final @Nullable SimulatedPlacement placement;
  private final Map<Integer, SimulatedNodeControl> nodes = new TreeMap<>();

  private MoveSettings moveSettings;

  /** The revision of the last cluster state whose slot table matched the hash ring. */
  private long settledRevision;

  /**
   * Creates the control plane.
   *
   * @param placement the automatic placement of replicas and leaders, or null if only the operator
   *     makes changes
   */
  public SimulatedControlPlane(
      World world,
      MetadataChecker metaChecker,
      Settings settings,
      @Nullable SimulatedPlacement placement) {
    this.placement = placement;
    this.world = world;
    this.metaChecker = metaChecker;
    Topology topology = world.topology();
    this.initialState =
        new InitialClusterState(
            topology.layout(),
            topology.ringGroups(),
            settings,
            IntStream.rangeClosed(1, topology.initialNodes()).mapToObj(this::node).toList());
    // The arbitrary id selects an independent random generator.
    this.moveSettings = moveSettings(world.randomStream(21_001, /* sequence= */ 0));
    this.stepInterceptor = new StepInterceptor(world, metaChecker);
    this.operator = new Operator(world, metaChecker, this::nodeCalls);
    world.onStart(this::onNodeStarted);
  }

  /**
   * Generates settings in which each move takes many slots, mostly empty ones, so that a change of
   * the hash ring needs few moves.
   */
  private static MoveSettings moveSettings(SplittableRandom random) {
    return new MoveSettings(
        // The slots and bytes per move, and the number of parallel moves.
        1_024 << random.nextInt(3),
        2L << 10 << random.nextInt(6),
        1 + random.nextInt(4),
        // The bytes copied per request; the bytes left to copy at which the slots are blocked for
        // the handover; and the records that the old group then deletes per log entry.
        128 << 10 << random.nextInt(3),
        random.nextInt(3) * 512,
        500 + random.nextInt(501),
        // The size of the first move under client load.
        16L << 10 << random.nextInt(8),
        MoveSettings.DEFAULT.freezeLimit());
  }

  /** Replaces the random sizes of moves with those of a real cluster. */
  public void useDefaultMoveSettings() {
    moveSettings = MoveSettings.DEFAULT;
  }

  /** Makes moves large, so that they finish while the clients are still active. */
  public void speedUpMoves() {
    MoveSettings defaults = MoveSettings.DEFAULT;
    moveSettings =
        new MoveSettings(
            8_192,
            defaults.maxBytes(),
            moveSettings.parallelMoves(),
            moveSettings.pageBytes(),
            defaults.freezeBacklogBytes(),
            defaults.deleteBatchRecords(),
            defaults.maxBytes(),
            defaults.freezeLimit());
  }

  NodeSpec node(int id) {
    return NodeSpec.newBuilder()
        .setId(id)
        .setName("n" + id)
        .setAddress(Topology.address(id))
        .setZone(world.topology().zone(id))
        .build();
  }

  /**
   * Starts a node's control plane with the last layout (slot table and group members) that the node
   * knew.
   */
  private void onNodeStarted(Host host) {
    SimulatedNodeControl before = nodes.get(host.id());
    SimulatedNodeControl node =
        new SimulatedNodeControl(
            this, world, host, before == null ? initialState.layout() : before.layout());
    nodes.put(host.id(), node);
    node.start();
  }

  InitialClusterState initialState() {
    return initialState;
  }

  MoveSettings moveSettings() {
    return moveSettings;
  }

  @Nullable SimulatedPlacement placement() {
    return placement;
  }

  /**
   * Returns the client through which a process makes admin calls to the nodes. With automatic
   * placement, each node's status includes its health report.
   */
  public SimulatedNodeCalls nodeCalls(RouterProcess caller) {
    return new SimulatedNodeCalls(
        world, caller, placement == null ? status -> status : placement.health()::withReport);
  }

  /**
   * Ends the control plane's faults, and undoes the operator's settings that block automatic
   * placement.
   */
  public void heal() {
    stepInterceptor.heal();
    stopExtraDrivers();
    stopAggressiveResolvers();
    if (placement != null) {
      placement.onFaultsEnded();
      operator.unblockPlacement();
    }
  }

  /**
   * Returns the newest cluster state that the node's process has seen, or empty if it has seen
   * none.
   */
  public Optional<ClusterState> stateOn(int node) {
    return Optional.ofNullable(nodes.get(node)).flatMap(SimulatedNodeControl::state);
  }

  public StepInterceptor stepInterceptor() {
    return stepInterceptor;
  }

  public Operator operator() {
    return operator;
  }

  /** Starts a second driver on a node, as if the node still believed it led the metadata group. */
  public void startExtraDriver(int node) {
    Optional.ofNullable(nodes.get(node)).ifPresent(SimulatedNodeControl::startExtraDriver);
  }

  public void stopExtraDrivers() {
    nodes.values().forEach(SimulatedNodeControl::stopExtraDriver);
  }

  /**
   * Starts a second lock resolver (the task that cleans up abandoned transactions) in each node
   * process, which aborts transactions whose locks are older than the given timeout.
   */
  public void startAggressiveResolvers(int lockTimeoutMillis) {
    nodes.values().forEach(node -> node.startAggressiveResolver(lockTimeoutMillis));
  }

  public void stopAggressiveResolvers() {
    nodes.values().forEach(SimulatedNodeControl::stopAggressiveResolver);
  }

  /**
   * Describes how the cluster still differs from its desired state. The list is empty once the
   * cluster has converged. A FOUNDING group is still bootstrapping.
   */
  public List<String> unmetConditions() {
    ClusterState state = metaChecker.state();
    if (state == null || operator.isBusy()) {
      return List.of(state == null ? "the cluster is not founded" : "the operator waits");
    }
    List<String> unmet = new ArrayList<>();
    for (Move move : state.slotMoves().values()) {
      unmet.add("a move is open: " + Protobufs.oneLine(move.toBuilder().clearSlots().build()));
    }
    if (unmet.isEmpty() && !matchesRing(state)) {
      unmet.add("the table differs from the ring");
    }
    for (GroupSpec spec : state.groupSpecs().values()) {
      SortedSet<Integer> members = state.hostsOf(spec.getId());
      if (spec.hasReplicaMove()
          || spec.getState() == GroupState.GROUP_STATE_FOUNDING
          || spec.getState() == GroupState.GROUP_STATE_DRAINING) {
        unmet.add("a group is changing: " + Protobufs.oneLine(spec));
      } else if (!members.equals(world.hostsOf(spec.getId()))) {
        unmet.add(
            "g%d has the members %s, and replicas on %s"
                .formatted(spec.getId(), members, world.hostsOf(spec.getId())));
      }
    }
    state.nodes().values().stream()
        .filter(node -> node.getState() == NodeState.NODE_STATE_DRAINING)
        .forEach(node -> unmet.add(node.getName() + " is draining"));
    if (placement != null) {
      unmet.addAll(placement.unmetConditions(state));
    }
    return unmet;
  }

  /**
   * Returns whether the slot table matches the hash ring. A match is cached by revision, because
   * assigning all slots is slow.
   */
  private boolean matchesRing(ClusterState state) {
    if (settledRevision != state.revision()
        && state.slots().owners().equals(state.desiredSlots().owners())) {
      settledRevision = state.revision();
    }
    return settledRevision == state.revision();
  }

  /** Runs the final checks. Must be called a few seconds after the cluster has converged. */
  public void checkAfterConvergence() {
    checkMovedSlotsDeleted();
    if (placement != null) {
      placement.checkAfterConvergence();
    }
  }

  /** Checks that no group still stores a record of a slot that belongs to another group. */
  private void checkMovedSlotsDeleted() {
    SlotTable slots = Objects.requireNonNull(metaChecker.state()).slots();
    for (int group : world.groups()) {
      Host leader = world.leader(group);
      StateMachine machine = leader == null ? null : leader.stateMachine(group);
      if (machine == null || world.isMvccGroup(group)) {
        continue;
      }
      // A Survey returns the sizes of the slots' records. queryOwn runs it as a node-internal
      // query.
      Survey.Builder survey = Survey.newBuilder();
      IntStream.range(0, Slots.COUNT)
          .filter(slot -> slots.groupOf(slot) != group)
          .forEach(survey::addSlots);
      do {
        byte[] query = MoveQuery.newBuilder().setSurvey(survey).build().toByteArray();
        MoveResult found = Protobufs.parse(MoveResult.parser(), machine.queryOwn(query, 0));
        if (found.getStatus() != MoveStatus.MOVE_STATUS_OK || found.getSizesCount() > 0) {
          throw new Violation(
              "moved slots are deleted", "g" + group + ": " + Protobufs.oneLine(found));
        }
        survey.setFrom(found.getNext());
      } while (!survey.getFrom().isEmpty());
    }
  }
}
