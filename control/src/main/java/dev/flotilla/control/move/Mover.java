package dev.flotilla.control.move;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.task.PeriodicTask;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules and runs the moves (slot migrations) that bring the slot table to {@link
 * ClusterState#wantedSlots()}. The mover runs on the metadata group's leader. Each move is chosen
 * from the newest cluster state, so the desired state may change at any time. The mover stops when
 * its connections and timers stop invoking callbacks.
 */
public final class Mover {
  private static final Logger LOG = LoggerFactory.getLogger(Mover.class);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * The offset added to a move's failure count, so that retries of a whole move back off longer
   * than retries of a single step.
   */
  private static final int BACKOFF_HEAD_START = 3;

  private final MoveOptions options;
  private final MoveContext context;
  private final MoveRecords records;
  private final PeriodicTask planning;

  // Both maps are keyed by source group.
  private final SortedMap<Integer, Attempt> running = new TreeMap<>();
  private final Map<Integer, AttemptLimits> limits = new TreeMap<>();

  /**
   * The source groups that must not start a move, because they are backing off after a failure or
   * their record is being deleted.
   */
  private final SortedSet<Integer> resting = new TreeSet<>();

  /** The groups for which the cached slot assignment of the consistent-hash ring was computed. */
  private List<RingGroup> ringOf = List.of();

  private @Nullable SlotTable ring;
  private long firstRevision;
  private boolean scheduled;

  public Mover(
      StateStore store, GroupCalls groups, RouterEnvironment environment, MoveOptions options) {
    this.options = options;
    this.planning = environment.task("moves");
    Timers timers = new Timers(environment);
    Throttle throttle = new Throttle(options.settings(), timers, options.listener());
    records = new MoveRecords(store, timers);
    context =
        new MoveContext(
            options.settings(),
            timers,
            throttle,
            new MovePace(options.settings(), timers::nanoTime, options.wallMillis()),
            new FreezeTurns(timers),
            new GroupSteps(groups, timers, throttle, this::nameOf),
            records);
  }

  private String nameOf(int group) {
    GroupSpec spec = records.state().specs().get(group);
    return spec == null ? "group " + group : spec.getName();
  }

  /** Receives each new version of the cluster state. */
  public void update(ClusterState state) {
    if (firstRevision == 0) {
      firstRevision = state.revision();
    }
    records.learn(state);
    planSoon();
  }

  /**
   * Schedules {@link #plan} asynchronously, because the caller may be a move's callback that is
   * already running inside that method.
   */
  private void planSoon() {
    if (!scheduled) {
      scheduled = true;
      context.timers().after(0, this::planOrRetry);
    }
  }

  private void planOrRetry() {
    scheduled = false;
    if (!planning.run(this::plan)) {
      scheduled = true;
      context.timers().after(MAX_BACKOFF_NANOS, this::planOrRetry);
    }
  }

  private void plan() {
    ClusterState state = records.state();
    if (state.level() < Levels.V0_2 || !state.movesAllowed()) {
      return;
    }
    context.throttle().setFloorPercent(PlacementSettings.of(state.placement()).backgroundPercent());
    Misplaced misplaced = new Misplaced(state, ring(state));
    if (running.isEmpty() && misplaced.sources().isEmpty()) {
      context.throttle().forget();
      context.pace().forget();
    }
    for (int source : state.moves().keySet()) {
      if (!running.containsKey(source)) {
        records.of(source).ifPresent(move -> takeOver(move, misplaced));
      }
    }
    for (int source : misplaced.sources()) {
      Move last = state.moves().get(source);
      if (running.size() < options.settings().parallelMoves()
          && !running.containsKey(source)
          && !resting.contains(source)) {
        start(source, last, misplaced.leaving(source));
      }
    }
  }

  private SlotTable ring(ClusterState state) {
    List<RingGroup> groups = state.ringGroups();
    if (ring == null || !ringOf.equals(groups)) {
      ringOf = groups;
      ring = state.wantedSlots();
    }
    return ring;
  }

  private void takeOver(Move move, Misplaced misplaced) {
    int source = move.getSource();
    if (move.getPhase() != MovePhase.MOVE_PHASE_WAITING) {
      Attempt attempt = attempt(move);
      track(source, attempt, attempt.resume(move.getId() <= firstRevision));
    } else if (!misplaced.leaving(source).containsKey(move.getTarget())
        && !resting.contains(source)) {
      rest(source, records.forget(move));
    }
  }

  /**
   * Starts a move from the source to a target group that is free, if there is one.
   *
   * @param last the record of the source's failed attempts, or null if there were none
   */
  private void start(int source, @Nullable Move last, SortedMap<Integer, List<Integer>> leaving) {
    List<Integer> free =
        leaving.keySet().stream()
            .filter(target -> running.values().stream().noneMatch(other -> other.occupies(target)))
            .toList();
    if (free.isEmpty()) {
      return;
    }
    Move.Builder move =
        last != null
            ? last.toBuilder()
            : Move.newBuilder()
                .setSource(source)
                .setStartedAtMillis(options.wallMillis().getAsLong());
    // Rotate through the targets, so that one that is down does not block the source's other moves.
    int target = free.get(move.getFailures() % free.size());
    List<Integer> slots = leaving.getOrDefault(target, List.of());
    int count = Math.min(slots.size(), limitsOf(source).maxSlots());
    Attempt attempt = attempt(move.setTarget(target).addAllSlots(slots.subList(0, count)).build());
    track(source, attempt, attempt.begin());
  }

  private Attempt attempt(Move move) {
    return new Attempt(context, options.listener(), move, limitsOf(move.getSource()));
  }

  private AttemptLimits limitsOf(int source) {
    return limits.getOrDefault(source, AttemptLimits.first(options.settings()));
  }

  private void track(int source, Attempt attempt, CompletableFuture<?> ended) {
    running.put(source, attempt);
    var _ = attempt.served().thenRun(this::planSoon);
    var _ =
        ended.whenComplete((_, failure) -> {
          running.remove(source);
          limits.put(source, attempt.nextLimits());
          int failures = records.of(source).map(Move::getFailures).orElse(0);
          if (failure != null) {
            LOG.error("event=mover-failed source={}", nameOf(source), failure);
            rest(source, context.timers().sleep(MAX_BACKOFF_NANOS));
            return;
          }
          if (failures > 0) {
            Timers timers = context.timers();
            long nanos = timers.backoffNanos(failures + BACKOFF_HEAD_START, MAX_BACKOFF_NANOS);
            rest(source, timers.sleep(nanos));
          }
          planSoon();
        });
  }

  private void rest(int source, CompletableFuture<?> until) {
    resting.add(source);
    var _ =
        until.whenComplete((_, _) -> {
          resting.remove(source);
          planSoon();
        });
  }
}
