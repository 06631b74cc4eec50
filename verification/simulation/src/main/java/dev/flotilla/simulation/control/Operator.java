package dev.flotilla.simulation.control;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.control.quota.QuotaUsageCollector;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.check.PlacementLimits;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated operator who reconfigures the cluster through a balancer's production {@link
 * ClusterOperations}. The operator's actions are scheduled as faults, which are generated before
 * the run, so methods take a selector: an arbitrary number that picks one of the groups existing at
 * that moment.
 */
public final class Operator {
  private static final int MAX_WEIGHT = 3;
  private static final int MAX_ADDED_GROUPS = 4;
  private static final int REPLICAS = 3;
  private static final long POLL_MILLIS = 300;

  /** The settings of automatic replica and leader placement that faults change temporarily. */
  private static final List<String> TEMPORARY_SETTINGS =
      List.of("paused", "max-replicas", "min-uneven-bytes", "cooldown");

  private record AdminRequest(RouterProcess process, CompletableFuture<?> done) {}

  private final World world;

  /** Supplies the current cluster state, which it rebuilds from the metadata group's log. */
  private final MetadataChecker metaChecker;

  private final Function<RouterProcess, NodeCalls> nodeCalls;
  private final List<AdminRequest> requests = new ArrayList<>();
  private int addedGroups;

  /**
   * The id of the drained node, or 0 if there is none yet. Only one node is ever drained, so that
   * enough nodes remain for its replicas.
   */
  private int drainedNode;

  Operator(World world, MetadataChecker metaChecker, Function<RouterProcess, NodeCalls> nodeCalls) {
    this.nodeCalls = nodeCalls;
    this.world = world;
    this.metaChecker = metaChecker;
  }

  boolean isBusy() {
    return requests.stream()
        .anyMatch(request -> !request.done().isDone() && !request.process().hasEnded());
  }

  /**
   * Returns whether no request is in flight and no group is still bootstrapping (FOUNDING), that
   * is, waiting for its first election.
   */
  public boolean isSettled() {
    return !isBusy()
        && groups().noneMatch(spec -> spec.getState() == GroupState.GROUP_STATE_FOUNDING);
  }

  /**
   * Adds a group that takes over a share of the slots. If the selector is odd and a group is
   * draining, cancels that group's removal instead.
   */
  public void addGroup(int selector) {
    Optional<GroupSpec> draining =
        groups().filter(spec -> spec.getState() == GroupState.GROUP_STATE_DRAINING).findFirst();
    if (selector % 2 == 1 && draining.isPresent()) {
      submit(operations ->
          operations.addGroup(NewGroup.named(draining.get().getName()), ChangeOptions.DEFAULT));
    } else {
      add("kv");
    }
  }

  /** Adds an etcd-compatible MVCC group, which stays empty. */
  public void addEmptyGroup() {
    add("mvcc");
  }

  private void add(String kind) {
    if (addedGroups < MAX_ADDED_GROUPS) {
      NewGroup group = new NewGroup("g" + (10 + ++addedGroups), kind, 0, List.of());
      submit(operations -> operations.addGroup(group, ChangeOptions.DEFAULT));
    }
  }

  /** Removes a group, even if that deletes data. Selector 0 picks the newest. */
  public void removeGroup(int selector) {
    pick(groups(), selector)
        .ifPresent(name ->
            submit(operations ->
                operations.removeGroup(name, /* deleteData= */ true, ChangeOptions.DEFAULT)));
  }

  public void changeGroupWeight(int selector) {
    pick(groups().filter(spec -> spec.getWeight() > 0), selector / MAX_WEIGHT)
        .ifPresent(name ->
            submit(operations ->
                operations.setWeight(name, 1 + selector % MAX_WEIGHT, ChangeOptions.DEFAULT)));
  }

  public void drainNode(int node) {
    long started = world.hosts().stream().filter(host -> host.startCount() > 0).count();
    long lost = world.hosts().stream().filter(Host::isDestroyed).count();
    // The remaining nodes must be able to host every group, and at most a third of them may be
    // permanently lost.
    if (started - lost > REPLICAS && 3 * lost < started) {
      drainedNode = drainedNode == 0 ? node : drainedNode;
      submit(operations -> operations.removeNode("n" + drainedNode, ChangeOptions.DEFAULT));
    }
  }

  public void resumeNode() {
    resumeNode(drainedNode);
  }

  public boolean hasDrained() {
    return drainedNode != 0;
  }

  public void pauseNode(int node) {
    submit(operations -> operations.pauseNode("n" + node, ChangeOptions.DEFAULT));
  }

  /** Cancels a node's maintenance pause or drain. */
  public void resumeNode(int node) {
    submit(operations -> operations.resumeNode("n" + node, ChangeOptions.DEFAULT));
  }

  public void setPlacementSetting(String key, String value) {
    submit(operations ->
        operations
            .setPlacement(Map.of(key, value), /* dryRun= */ false)
            .thenApply(_ -> key + "=" + value));
  }

  /** Sets a quota, or removes it if its byte limit is 0. */
  public void changeQuota(Quota quota) {
    RouterProcess process = world.balancers().getFirst().process();
    // Usage is queried through the balancer's router, which sends requests to group leaders.
    QuotaUsageCollector usageCollector =
        new QuotaUsageCollector(
            new RouterGroupCalls(process.router()), process.environment().ticker());
    submit(operations ->
        quota.getBytes() == 0
            ? operations.removeQuota(quota.getPrefix(), /* dryRun= */ false, usageCollector)
            : operations.setQuota(quota, /* dryRun= */ false, usageCollector));
  }

  /** Restores a placement setting to the simulator's default. */
  public void resetPlacementSetting(String key) {
    setPlacementSetting(key, defaultValue(key));
  }

  /** Returns the value with which simulated clusters start. */
  private static String defaultValue(String key) {
    return Objects.requireNonNull(PlacementLimits.PLACEMENT.all().get(key));
  }

  /**
   * Periodically undoes the pauses and limits that block automatic replica placement. Once is not
   * enough, because a request may fail or take effect late.
   */
  void unblockPlacement() {
    ClusterState state = metaChecker.state();
    if (state != null && !isBusy()) {
      state.nodes().values().stream()
          .filter(NodeSpec::getPaused)
          .forEach(node -> resumeNode(node.getId()));
      TEMPORARY_SETTINGS.stream()
          .filter(key -> !PlacementLimits.setting(state, key).equals(defaultValue(key)))
          .forEach(this::resetPlacementSetting);
    }
    world.afterMillis(POLL_MILLIS, this::unblockPlacement);
  }

  /**
   * Returns the groups that may be changed. Excludes the metadata group, and the initial MVCC group
   * ({@code KEYSPACE}), which the workload needs.
   */
  private Stream<GroupSpec> groups() {
    return Optional.ofNullable(metaChecker.state()).stream()
        .flatMap(state -> state.groupSpecs().values().stream())
        .filter(
            spec -> spec.getId() != Topology.KEYSPACE && spec.getId() != Topology.METADATA_GROUP)
        .filter(spec -> !metaChecker.isRemoved(spec.getId()));
  }

  private static Optional<String> pick(Stream<GroupSpec> groups, int selector) {
    List<String> names = groups.map(GroupSpec::getName).toList().reversed();
    return names.isEmpty() ? Optional.empty() : Optional.of(names.get(selector % names.size()));
  }

  private void submit(Function<ClusterOperations, CompletableFuture<?>> change) {
    RouterProcess process = world.balancers().getFirst().process();
    ClusterOperations operations =
        new ClusterOperations(
            StateStore.backedBy(process.metaStore()),
            nodeCalls.apply(process),
            () -> world.timeline().nowNanos() / 1_000_000);
    requests.add(
        new AdminRequest(process, change.apply(operations).whenComplete(this::onResponse)));
  }

  private void onResponse(@Nullable Object result, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    world.trace().message(0, String.valueOf(result != null ? result : cause));
    // Coverage marks record which situations the simulation has reached.
    world.coverage().hitIf(cause instanceof RefusedChange, CoverageMark.CHANGE_REFUSED);
    if (cause != null && !(cause instanceof RefusedChange || cause instanceof MetaException)) {
      world.report(new Violation("a change is made or refused", cause.toString(), cause));
    }
  }
}
