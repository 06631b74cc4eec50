package dev.flotilla.simulation.control;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.control.quota.QuotaSurvey;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Quota;
import dev.flotilla.simulation.check.MetaChecker;
import dev.flotilla.simulation.check.PlacementLimits;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Mark;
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
 * ClusterOperations}. Faults are generated before the run, so methods take a selector: an arbitrary
 * number that picks one of the groups existing at that moment.
 */
public final class Operator {
  private static final int MAX_WEIGHT = 3;
  private static final int MAX_ADDED_GROUPS = 4;
  private static final int REPLICAS = 3;
  private static final long LOOK_AGAIN_MILLIS = 300;

  /** The placement settings that faults change temporarily. */
  private static final List<String> TEMPORARY_SETTINGS =
      List.of("paused", "max-replicas", "min-uneven-bytes", "cooldown");

  private record Order(RouterProcess process, CompletableFuture<?> done) {}

  private final World world;
  private final MetaChecker meta;
  private final Function<RouterProcess, NodeCalls> calls;
  private final List<Order> orders = new ArrayList<>();
  private int added;

  /**
   * The id of the drained node, or 0 if there is none yet. Only one node is ever drained, so that
   * enough nodes remain for its replicas.
   */
  private int drained;

  Operator(World world, MetaChecker meta, Function<RouterProcess, NodeCalls> calls) {
    this.calls = calls;
    this.world = world;
    this.meta = meta;
  }

  boolean isBusy() {
    return orders.stream().anyMatch(order -> !order.done().isDone() && !order.process().hasEnded());
  }

  /** Returns whether no request is in flight and no group is waiting for its first election. */
  public boolean isAtRest() {
    return !isBusy()
        && groups().noneMatch(spec -> spec.getState() == GroupState.GROUP_STATE_FOUNDING);
  }

  /**
   * Adds a group of the sharded store. If the selector is odd and a group is draining, cancels that
   * group's removal instead.
   */
  public void addGroup(int number) {
    Optional<GroupSpec> draining =
        groups().filter(spec -> spec.getState() == GroupState.GROUP_STATE_DRAINING).findFirst();
    if (number % 2 == 1 && draining.isPresent()) {
      order(operations ->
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
    if (added < MAX_ADDED_GROUPS) {
      NewGroup group = new NewGroup("g" + (10 + ++added), kind, 0, List.of());
      order(operations -> operations.addGroup(group, ChangeOptions.DEFAULT));
    }
  }

  /** Removes a group. Selector 0 picks the newest. */
  public void removeGroup(int number) {
    pick(groups(), number)
        .ifPresent(
            name -> order(operations -> operations.removeGroup(name, true, ChangeOptions.DEFAULT)));
  }

  public void weighGroup(int number) {
    pick(groups().filter(spec -> spec.getWeight() > 0), number / MAX_WEIGHT)
        .ifPresent(name ->
            order(operations ->
                operations.setWeight(name, 1 + number % MAX_WEIGHT, ChangeOptions.DEFAULT)));
  }

  public void drainNode(int node) {
    long started = world.hosts().stream().filter(host -> host.startCount() > 0).count();
    long gone = world.hosts().stream().filter(Host::isGone).count();
    // The remaining nodes must be able to host every group, and at most a third of them may be
    // permanently lost.
    if (started - gone > REPLICAS && 3 * gone < started) {
      drained = drained == 0 ? node : drained;
      order(operations -> operations.removeNode("n" + drained, ChangeOptions.DEFAULT));
    }
  }

  public void resumeNode() {
    resumeNode(drained);
  }

  public boolean hasDrained() {
    return drained != 0;
  }

  public void pauseNode(int node) {
    order(operations -> operations.pauseNode("n" + node, ChangeOptions.DEFAULT));
  }

  /** Cancels a node's maintenance pause or drain. */
  public void resumeNode(int node) {
    order(operations -> operations.resumeNode("n" + node, ChangeOptions.DEFAULT));
  }

  public void set(String key, String value) {
    order(operations ->
        operations.setPlacement(Map.of(key, value), false).thenApply(_ -> key + "=" + value));
  }

  /** Sets a quota, or removes it if its byte limit is 0. */
  public void changeQuota(Quota quota) {
    RouterProcess process = world.balancers().getFirst().process();
    QuotaSurvey survey =
        new QuotaSurvey(new RouterGroupCalls(process.router()), process.environment().ticker());
    order(operations ->
        quota.getBytes() == 0
            ? operations.removeQuota(quota.getPrefix(), false, survey)
            : operations.setQuota(quota, false, survey));
  }

  /** Restores a placement setting to the simulator's default. */
  public void reset(String key) {
    set(key, usual(key));
  }

  private static String usual(String key) {
    return Objects.requireNonNull(PlacementLimits.PLACEMENT.all().get(key));
  }

  /**
   * Periodically undoes the pauses and limits that block automatic replica placement. Once is not
   * enough, because a request may fail or take effect late.
   */
  void releasePlanner() {
    ClusterState state = meta.state();
    if (state != null && !isBusy()) {
      state.nodes().values().stream()
          .filter(NodeSpec::getPaused)
          .forEach(node -> resumeNode(node.getId()));
      TEMPORARY_SETTINGS.stream()
          .filter(key -> !PlacementLimits.setting(state, key).equals(usual(key)))
          .forEach(this::reset);
    }
    world.afterMillis(LOOK_AGAIN_MILLIS, this::releasePlanner);
  }

  /**
   * Returns the groups that may be changed. Excludes the metadata group, and the initial MVCC
   * group, which the workload needs.
   */
  private Stream<GroupSpec> groups() {
    return Optional.ofNullable(meta.state()).stream()
        .flatMap(state -> state.specs().values().stream())
        .filter(spec -> spec.getId() != Topology.KEYSPACE && spec.getId() != Topology.META)
        .filter(spec -> !meta.isRemoved(spec.getId()));
  }

  private static Optional<String> pick(Stream<GroupSpec> groups, int number) {
    List<String> names = groups.map(GroupSpec::getName).toList().reversed();
    return names.isEmpty() ? Optional.empty() : Optional.of(names.get(number % names.size()));
  }

  private void order(Function<ClusterOperations, CompletableFuture<?>> change) {
    RouterProcess process = world.balancers().getFirst().process();
    ClusterOperations operations =
        new ClusterOperations(
            StateStore.in(process.meta()),
            calls.apply(process),
            () -> world.timeline().nowNanos() / 1_000_000);
    orders.add(new Order(process, change.apply(operations).whenComplete(this::answered)));
  }

  private void answered(@Nullable Object result, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    world.trace().note(0, String.valueOf(result != null ? result : cause));
    world.marks().hitIf(cause instanceof RefusedChange, Mark.CHANGE_REFUSED);
    if (cause != null && !(cause instanceof RefusedChange || cause instanceof MetaException)) {
      world.report(new Violation("a change is made or refused", cause.toString(), cause));
    }
  }
}
