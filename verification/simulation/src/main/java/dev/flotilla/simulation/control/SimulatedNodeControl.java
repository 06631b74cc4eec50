package dev.flotilla.simulation.control;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.control.driver.NodeAgent;
import dev.flotilla.control.driver.PlacementOptions;
import dev.flotilla.control.driver.ReplicaPlan;
import dev.flotilla.control.move.MoveListener;
import dev.flotilla.control.move.MoveOptions;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.control.resolver.LockResolver;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.raft.node.NodeRuntime;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The control plane of one simulated node process, wired as in the server. The production {@link
 * NodeAgent} opens and deletes replicas as the metadata group specifies, and runs the driver (the
 * cluster's control loop) while the node leads that group. The {@link LockResolver} cleans up
 * abandoned transactions, and the router sends each request to its group's leader.
 */
final class SimulatedNodeControl implements NodeAgent.Node, LockResolver.Node {
  private static final long REGISTER_RETRY_NANOS = 200_000_000L;

  private final SimulatedControlPlane controlPlane;
  private final World world;
  private final Host host;
  private final NodeRuntime runtime;

  /** The node's router, with an executor and timers that stop when the simulated process ends. */
  private final RouterProcess process;

  private final StateStore store;
  private final NodeAgent agent;
  private @Nullable ClusterState state;

  /** An injected second driver, which runs whether or not this node leads the metadata group. */
  private @Nullable ClusterDriver extraDriver;

  /** An injected second resolver, which treats even recent locks as abandoned. */
  private @Nullable LockResolver aggressiveResolver;

  /**
   * Creates the control plane of a newly started process.
   *
   * @param savedLayout the last layout (slot table and group members) that the node's previous
   *     process knew
   */
  SimulatedNodeControl(
      SimulatedControlPlane controlPlane, World world, Host host, Layout savedLayout) {
    this.controlPlane = controlPlane;
    this.world = world;
    this.host = host;
    this.runtime = host.runtime();
    this.process = host.openRouter(savedLayout);
    this.store = StateStore.backedBy(process.metaStore());
    this.agent =
        new NodeAgent(
            this, Topology.METADATA_GROUP, new TreeSet<>(), store, process.environment(), process);
  }

  void start() {
    SimulatedPlacement placement = controlPlane.placement();
    // Failure detection runs only in simulations with automatic placement of replicas and leaders.
    if (placement != null) {
      placement.health().start(host, process, this::state);
    }
    runtime
        .events()
        .follow(event -> {
          if (NodeAgent.shouldWakeOn(event)) {
            process.execute(agent::wake);
          }
        });
    var _ =
        process
            .metaStore()
            .follow(
                StateKeys.PREFIX,
                copy ->
                    process.execute(() -> ClusterState.of(copy).ifPresent(this::onClusterState)));
    process.execute(agent::wake);
    Router router = process.router();
    new LockResolver(
            this, new RouterGroupCalls(router), router::layout, process.environment(), process)
        .start();
  }

  Optional<ClusterState> state() {
    return Optional.ofNullable(state);
  }

  Layout layout() {
    return process.router().layout();
  }

  private void onClusterState(ClusterState next) {
    if (state == null) {
      register();
    }
    state = next;
    Router router = process.router();
    // Update the router, including the feature level.
    router.learn(
        new Layout(
            World.CLUSTER,
            next.slots(),
            next.groups().values().stream().map(Layout::view).toList(),
            next.featureLevel()));
    next.groups().forEach((id, group) -> router.learn(id, group.getMembers()));
    runtime.setRegisteredAddresses(next.addresses());
    agent.update(next);
    if (extraDriver != null) {
      extraDriver.update(next);
    }
  }

  /**
   * Registers the node in the metadata group, with its incarnation (an id that changes when its
   * data is lost).
   */
  private void register() {
    NodeSpec self =
        controlPlane.node(host.id()).toBuilder().setIncarnation(runtime.incarnation()).build();
    var _ =
        new ClusterOperations(store, controlPlane.nodeCalls(process), host.clock()::wallMillis)
            .register(self)
            .whenComplete((_, failure) -> {
              if (failure != null && !(failure.getCause() instanceof RefusedChange)) {
                process.after(REGISTER_RETRY_NANOS, this::register);
              }
            });
  }

  /**
   * Starts a second driver. A coverage mark records that the simulation has reached this situation.
   */
  void startExtraDriver() {
    if (extraDriver == null && state != null && !process.hasEnded()) {
      world
          .coverage()
          .hitIf(world.leader(Topology.METADATA_GROUP) != null, CoverageMark.TWO_DRIVERS);
      extraDriver = newDriver();
      extraDriver.update(state);
    }
  }

  void startAggressiveResolver(int lockTimeoutMillis) {
    stopAggressiveResolver();
    aggressiveResolver = AggressiveResolver.start(this, process, lockTimeoutMillis);
  }

  void stopAggressiveResolver() {
    if (aggressiveResolver != null) {
      aggressiveResolver.close();
      aggressiveResolver = null;
    }
  }

  void stopExtraDriver() {
    if (extraDriver != null) {
      extraDriver.close();
      extraDriver = null;
    }
  }

  @Override
  public CompletableFuture<NodeStatus> status() {
    return runtime.status(/* stateHash= */ false);
  }

  @Override
  public CompletableFuture<NodeStatus> statusOf(Set<Integer> groups) {
    return runtime.statusOf(groups);
  }

  @Override
  public Set<Integer> groupsWithUnfinishedTransactions() {
    return host.replicas().groupsWithUnfinishedTransactions();
  }

  @Override
  public Set<Integer> storedGroups() {
    return runtime.storedGroups();
  }

  @Override
  public CompletableFuture<?> open(ReplicaPlan.Open replica, ClusterState clusterState) {
    return host.replicas().open(replica);
  }

  @Override
  public CompletableFuture<?> delete(ReplicaPlan.Delete replica) {
    return host.replicas().delete(replica);
  }

  @Override
  public CompletableFuture<?> transfer(TransferLeadershipRequest request) {
    return runtime.transferLeadership(request);
  }

  @Override
  public CompletableFuture<?> bootstrapClusterState() {
    return process
        .metaStore()
        .commit(controlPlane.initialState().bootstrapTransaction(world.featureLevel()));
  }

  @Override
  public ClusterDriver newDriver() {
    // The interceptor injects faults into the steps of slot migrations.
    StepInterceptor interceptor = controlPlane.stepInterceptor();
    SimulatedPlacement placement = controlPlane.placement();
    return new ClusterDriver(
        interceptor.wrap(store, process),
        interceptor.wrap(new RouterGroupCalls(process.router()), process),
        controlPlane.nodeCalls(process),
        process.environment(),
        this::runOnDriverThread,
        new MoveOptions(host.clock()::wallMillis, controlPlane.moveSettings(), MoveListener.NONE),
        placement == null ? PlacementOptions.PAUSED : placement.options());
  }

  private void runOnDriverThread(Runnable task) {
    long stalledNanos = host.healthFaults().driverStalledUntilNanos() - world.timeline().nowNanos();
    process.after(Math.max(0, stalledNanos), task);
  }
}
