package dev.flotilla.control.driver;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.HealthMonitor;
import dev.flotilla.control.move.MoveOptions;
import dev.flotilla.control.move.SlotMover;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.planner.Plan;
import dev.flotilla.control.planner.Planner;
import dev.flotilla.control.quota.QuotaEnforcer;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver: the reconciliation loop that runs on the metadata group's leader for as long as that
 * node leads. It monitors node health, places replicas and leaders, runs moves and maintains
 * quotas. The driver keeps no state that a successor needs and writes only by compare-and-set, so
 * two concurrent drivers are harmless.
 */
public final class ClusterDriver implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterDriver.class);

  /** The delay between a state update and the next round, so that one round handles many. */
  private static final long ROUND_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Runs all callbacks on the serial executor, so that the driver needs no locks. */
  private final SerialCallbacks callbacks;

  private final StateStore store;
  private final RouterEnvironment environment;
  private final LongSupplier wallMillis;
  private final PlacementOptions placement;

  private final GroupLifecycle groups;

  private final LeaderMoves leaderMoves = new LeaderMoves();

  private final ReplicaMoves replicaMoves;
  private final HealthMonitor health;
  private final SlotMover slotMover;
  private final QuotaEnforcer quotas;

  private final LimitRaiser valueLimitRaiser;

  private @Nullable ClusterState state;
  private boolean healthAssessed;
  private boolean roundScheduled;
  private boolean writeInFlight;

  /** The executor {@code serial} must run one task at a time, in order. */
  public ClusterDriver(
      StateStore store,
      GroupCalls groups,
      NodeCalls nodes,
      RouterEnvironment environment,
      Executor serial,
      MoveOptions moves,
      PlacementOptions placement) {
    this.callbacks = new SerialCallbacks(serial);
    this.store = callbacks.wrap(store);
    this.environment = callbacks.wrap(environment);
    this.wallMillis = moves.wallMillis();
    this.placement = placement;
    this.replicaMoves = new ReplicaMoves(callbacks.wrap(nodes));
    this.slotMover = new SlotMover(this.store, callbacks.wrap(groups), this.environment, moves);
    this.quotas = new QuotaEnforcer(this.store, callbacks.wrap(groups), this.environment);
    this.groups = new GroupLifecycle(quotas);
    this.valueLimitRaiser = new LimitRaiser(callbacks.wrap(groups));
    this.health =
        new HealthMonitor(
            this.store,
            callbacks.wrap(nodes),
            this.environment,
            wallMillis,
            known -> PlacementSettings.of(known.placement()).applyTo(placement.health()),
            () -> {
              healthAssessed = true;
              reconcile();
            });
  }

  /**
   * Receives each version of the cluster state that the node sees. May be called from any thread.
   */
  public void update(ClusterState next) {
    callbacks.execute(() -> {
      if (state != null && next.revision() < state.revision()) {
        return;
      }
      state = next;
      slotMover.update(next);
      quotas.update(next);
      health.update(next);
      scheduleRound();
    });
  }

  private void scheduleRound() {
    if (healthAssessed && !roundScheduled) {
      roundScheduled = true;
      environment
          .timer()
          .after(
              ROUND_DELAY_NANOS,
              () -> {
                roundScheduled = false;
                reconcile();
              });
    }
  }

  /** Runs one reconciliation round. A round follows every state update and every health poll. */
  private void reconcile() {
    ClusterState baseState = Objects.requireNonNull(state);
    if (writeInFlight) {
      return;
    }
    List<CompletableFuture<?>> writes = new ArrayList<>();
    NodeReports reports = health.reports();
    long nowNanos = environment.ticker().nanoTime();
    groups
        .dueChanges(baseState, reports, nowNanos)
        .forEach(change -> writes.add(store.commit(change)));
    valueLimitRaiser.next(baseState).ifPresent(change -> writes.add(store.commit(change)));
    // Automatic placement first needs the cluster file's settings.
    if (!baseState.placement().getHasFileSettings()) {
      writes.add(store.commit(withFileSettings(baseState)));
    } else {
      reconcilePlacement(baseState, reports, nowNanos).ifPresent(writes::add);
    }
    if (writes.isEmpty()) {
      return;
    }
    writeInFlight = true;
    var _ =
        CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
            .whenComplete((_, failure) -> {
              writeInFlight = false;
              if (failure != null) {
                LOG.info("event=driver-retries why=\"{}\"", failure.getMessage());
              } else if (Objects.requireNonNull(state).revision() > baseState.revision()) {
                scheduleRound();
              }
            });
  }

  /**
   * Returns the change that copies the placement settings from the cluster's configuration file
   * into the cluster state. Settings that an operator has already stored take precedence.
   */
  private StateChange withFileSettings(ClusterState baseState) {
    Placement stored = baseState.placement().toBuilder().setHasFileSettings(true).build();
    return new StateChange(baseState)
        .put(
            StateKeys.PLACEMENT,
            PlacementSettings.of(stored).withFallback(placement.initialSettings()).storeIn(stored));
  }

  /** Advances the placement of replicas and leaders. Returns the resulting write, if any. */
  private Optional<CompletableFuture<?>> reconcilePlacement(
      ClusterState baseState, NodeReports reports, long nowNanos) {
    long nowMillis = wallMillis.getAsLong();
    Plan plan = Planner.plan(baseState, reports, health.view(), nowMillis);
    placement.listener().onPlan(plan, baseState);
    PlacementRound round = new PlacementRound(baseState, reports, nowMillis);
    round.start(plan);
    leaderMoves.advance(baseState, reports, nowNanos, round);
    replicaMoves.advance(baseState, reports, nowNanos, round);
    round.recordTimestamps(plan);
    StateChange change = round.change();
    return change.isEmpty()
        ? Optional.empty()
        : Optional.of(
            store
                .commit(change)
                .thenAccept(revision ->
                    revision.ifPresent(_ -> round.notifyListener(placement.listener()))));
  }

  /** Stops the driver. Calls that are in flight may still take effect. */
  @Override
  public void close() {
    callbacks.execute(() -> {
      callbacks.close();
      quotas.close();
      placement.listener().onDriverStopped();
    });
  }
}
