package dev.flotilla.control.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one attempt at a move: copies the data, records the decision to commit or abort, and cleans
 * up. The attempt either starts a new move, or resumes one that another driver has recorded.
 */
final class MoveAttempt {
  private static final Logger LOG = LoggerFactory.getLogger(MoveAttempt.class);

  /**
   * The time that another driver gets to commit or abort a move that it started. Two drivers may
   * run briefly after the metadata group's leader changes.
   */
  private static final long TAKEOVER_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final MoveContext context;

  private final MoveRecords records;

  private final MoveListener listener;
  private final CompletableFuture<@Nullable Void> slotsAvailable = new CompletableFuture<>();
  private Move move;
  private AttemptLimits limits;
  private boolean targetServesSlots;

  /** How long the slots were frozen, which blocks their requests for the handover. */
  private long pauseNanos;

  /** The start time, or empty if another driver started the move. */
  private OptionalLong startNanos = OptionalLong.empty();

  MoveAttempt(MoveContext context, MoveListener listener, Move move, AttemptLimits limits) {
    this.context = context;
    this.records = context.moveRecords();
    this.listener = listener;
    this.move = move;
    this.limits = limits;
  }

  /** Returns the limits for the source's next attempt, which are final once this one has ended. */
  AttemptLimits nextLimits() {
    return limits;
  }

  /**
   * Returns whether this attempt prevents other moves into the group. A target is free once it
   * serves the slots, even while the source is still deleting its copy.
   */
  boolean occupiesTarget(int target) {
    return move.getTarget() == target && !targetServesSlots;
  }

  /** Completes when the move is decided and a group serves its slots again. */
  CompletableFuture<?> slotsAvailable() {
    return slotsAvailable;
  }

  /**
   * Runs a new move, which may migrate only a subset of the proposed slots. A move that cannot
   * begin is postponed: its record in the metadata group keeps waiting for another attempt.
   */
  CompletableFuture<?> begin() {
    startNanos = OptionalLong.of(context.timers().nanoTime());
    return MovePreparation.prepare(context, move)
        .thenCompose(records::begin)
        .exceptionallyCompose(failure ->
            records
                .postpone(recordFailure(MoveFailure.of(failure)))
                .thenApply(_ -> Optional.empty()))
        .thenCompose(begun -> begun.map(this::copy).orElse(completedFuture(false)));
  }

  private CompletableFuture<Boolean> copy(Move begun) {
    move = begun;
    CopyPhase copy = new CopyPhase(context, begun, limits, slotsAvailable);
    var _ = slotsAvailable.thenRun(() -> copy.frozenAtNanos().ifPresent(this::recordPause));
    return copy.run()
        .thenCompose(seal -> {
          limits = limits.afterSuccess(context.settings());
          return records.commit(begun, seal).thenApply(_ -> true);
        })
        .exceptionallyCompose(
            failure -> records.abort(recordFailure(MoveFailure.of(failure))).thenApply(_ -> false))
        .thenCompose(_ -> complete());
  }

  private void recordPause(long frozenAtNanos) {
    pauseNanos = context.timers().nanoTime() - frozenAtNanos;
    listener.onPauseEnded(pauseNanos);
  }

  /**
   * Finishes a move that another driver started. The copy phase cannot be resumed, so an undecided
   * move is aborted. A move is {@code abandoned} if it started before this driver did.
   */
  CompletableFuture<?> resume(boolean abandoned) {
    if (move.getPhase() != MovePhase.MOVE_PHASE_COPYING) {
      return complete();
    }
    return context
        .timers()
        .sleep(abandoned ? 0 : TAKEOVER_GRACE_NANOS)
        .thenCompose(_ ->
            records.current(move).equals(Optional.of(move))
                ? records
                    .abort(recordFailure(new MoveFailure("the leader of meta has changed")))
                    .thenCompose(_ -> complete())
                : complete());
  }

  private CompletableFuture<Boolean> complete() {
    Move decided = records.current(move).orElse(null);
    if (decided == null) {
      slotsAvailable.complete(null);
      return completedFuture(false);
    }
    boolean committed = decided.getPhase() == MovePhase.MOVE_PHASE_COMMITTED;
    return new DecidedMove(context, decided)
        .run(() -> {
          targetServesSlots = committed;
          slotsAvailable.complete(null);
        })
        .thenCompose(_ -> {
          if (committed && startNanos.isPresent()) {
            context
                .rateEstimator()
                .recordMove(decided, startNanos.getAsLong(), context.calls().wanRttNanos());
          }
          return records.end(
              decided,
              pauseNanos,
              committed ? context.rateEstimator().estimate() : Optional.empty());
        })
        .thenApply(ended -> {
          if (ended && committed) {
            LOG.info(
                "event=move-done {} keys={} pause_ms={}",
                describe(),
                decided.getKeys(),
                TimeUnit.NANOSECONDS.toMillis(pauseNanos));
            listener.onCompleted(decided);
          }
          return ended;
        });
  }

  private Move recordFailure(MoveFailure failure) {
    if (failure.isTooBusy()) {
      limits = limits.afterTooBusy(move.getSlotsCount());
    }
    Move failed =
        move.toBuilder().setFailures(move.getFailures() + 1).setProblem(failure.reason()).build();
    LOG.warn("event=move-failed {} why=\"{}\"", describe(), failure.reason());
    listener.onFailed(failed);
    return failed;
  }

  private String describe() {
    return "id=%s source=%s target=%s slots=%s"
        .formatted(
            move.getId(),
            context.calls().name(move.getSource()),
            context.calls().name(move.getTarget()),
            move.getSlotsCount());
  }
}
