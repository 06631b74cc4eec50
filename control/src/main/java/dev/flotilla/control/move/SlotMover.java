package dev.flotilla.control.move;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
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
 * Schedules and runs the moves that bring the slot table to {@link ClusterState#desiredSlots()}, on
 * the metadata group's leader. Each move is chosen from the newest cluster state, so the desired
 * state may change at any time. The mover runs only in the callbacks of its constructor's
 * arguments, and is stopped by suppressing those callbacks.
 */
public final class SlotMover {
  private static final Logger LOG = LoggerFactory.getLogger(SlotMover.class);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Makes the retries of a whole move back off longer than those of a single step. */
  private static final int BACKOFF_EXPONENT_OFFSET = 3;

  private final MoveOptions options;
  private final MoveContext context;
  private final MoveRecords records;

  /** Catches and reports the failures of {@link #plan}, for which {@code run} returns false. */
  private final PeriodicTask planning;

  // Both maps are keyed by source group.
  private final SortedMap<Integer, MoveAttempt> running = new TreeMap<>();
  private final Map<Integer, AttemptLimits> limits = new TreeMap<>();

  /**
   * The source groups that must not start a move, because they are backing off after a failure or
   * the record of their failed move is being deleted from the cluster state.
   */
  private final SortedSet<Integer> suspended = new TreeSet<>();

  /**
   * The first revision of the cluster state that this mover saw. A move's id is the revision at
   * which it began, so moves up to this id were started by a previous leader.
   */
  private long firstRevision;

  private boolean scheduled;

  public SlotMover(
      StateStore store, GroupCalls groups, RouterEnvironment environment, MoveOptions options) {
    this.options = options;
    this.planning = environment.task("moves");
    Timers timers = new Timers(environment);

    records = new MoveRecords(store, timers);
    context =
        new MoveContext(
            options.settings(),
            timers,
            new MoveRateEstimator(options.settings(), timers::nanoTime, options.wallMillis()),
            new FreezePermit(timers),
            new MoveCalls(groups, this::nameOf),
            records);
  }

  private String nameOf(int group) {
    GroupSpec spec = records.state().groupSpecs().get(group);
    return spec == null ? "group " + group : spec.getName();
  }

  /** Receives each new version of the cluster state. */
  public void update(ClusterState state) {
    if (firstRevision == 0) {
      firstRevision = state.revision();
    }
    records.updateState(state);
    schedulePlan();
  }

  /** Planning is deferred, because the caller may be a callback inside {@link #plan}. */
  private void schedulePlan() {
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
    if (!state.slotMigrationEnabled()) {
      return;
    }

    MisplacedSlots misplaced = new MisplacedSlots(state, state.desiredSlots());
    if (running.isEmpty() && misplaced.sources().isEmpty()) {
      context.rateEstimator().reset();
    }
    for (int source : state.slotMoves().keySet()) {
      if (!running.containsKey(source)) {
        records.outgoingMove(source).ifPresent(move -> takeOver(move, misplaced));
      }
    }
    for (int source : misplaced.sources()) {
      Move last = state.slotMoves().get(source);
      if (running.size() < options.settings().parallelMoves()
          && !running.containsKey(source)
          && !suspended.contains(source)) {
        start(source, last, misplaced.outgoingSlots(source));
      }
    }
  }

  /**
   * Resumes a recorded move that this mover is not running. If the move is only waiting for a retry
   * and is no longer needed, its record is deleted.
   */
  private void takeOver(Move move, MisplacedSlots misplaced) {
    int source = move.getSource();
    if (move.getPhase() != MovePhase.MOVE_PHASE_WAITING) {
      MoveAttempt attempt = newAttempt(move);
      // A copying move that began after this mover did may still be run by another leader's mover,
      // which first gets a grace period.
      track(source, attempt, attempt.resume(move.getId() <= firstRevision));
    } else if (!misplaced.outgoingSlots(source).containsKey(move.getTarget())
        && !suspended.contains(source)) {
      suspend(source, records.deleteWaiting(move));
    }
  }

  /**
   * Starts a move from the source to a target that is not already receiving slots, if there is one.
   * {@code last} is the record of the source's failed attempts, or null if there were none.
   */
  private void start(
      int source, @Nullable Move last, SortedMap<Integer, List<Integer>> slotsByTarget) {
    List<Integer> free =
        slotsByTarget.keySet().stream()
            .filter(target ->
                running.values().stream().noneMatch(other -> other.occupiesTarget(target)))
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
    List<Integer> slots = slotsByTarget.getOrDefault(target, List.of());
    int count = Math.min(slots.size(), limitsOf(source).maxSlots());
    MoveAttempt attempt =
        newAttempt(move.setTarget(target).addAllSlots(slots.subList(0, count)).build());
    track(source, attempt, attempt.begin());
  }

  private MoveAttempt newAttempt(Move move) {
    return new MoveAttempt(context, options.listener(), move, limitsOf(move.getSource()));
  }

  /** Returns the limits for the source's next move. */
  private AttemptLimits limitsOf(int source) {
    return limits.getOrDefault(source, AttemptLimits.initial(options.settings()));
  }

  private void track(int source, MoveAttempt attempt, CompletableFuture<?> ended) {
    running.put(source, attempt);
    // Plan again as soon as the move has committed or aborted and its slots are served again.
    var _ = attempt.slotsAvailable().thenRun(this::schedulePlan);
    var _ =
        ended.whenComplete((_, failure) -> {
          running.remove(source);
          limits.put(source, attempt.nextLimits());
          int failures = records.outgoingMove(source).map(Move::getFailures).orElse(0);
          if (failure != null) {
            LOG.error("event=mover-failed source={}", nameOf(source), failure);
            suspend(source, context.timers().sleep(MAX_BACKOFF_NANOS));
            return;
          }
          if (failures > 0) {
            Timers timers = context.timers();
            long nanos = timers.backoffNanos(failures + BACKOFF_EXPONENT_OFFSET, MAX_BACKOFF_NANOS);
            suspend(source, timers.sleep(nanos));
          }
          schedulePlan();
        });
  }

  private void suspend(int source, CompletableFuture<?> until) {
    suspended.add(source);
    var _ =
        until.whenComplete((_, _) -> {
          suspended.remove(source);
          schedulePlan();
        });
  }
}
