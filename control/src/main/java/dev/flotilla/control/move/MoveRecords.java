package dev.flotilla.control.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupEpoch;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.control.v1.Pace;
import dev.flotilla.proto.control.v1.Resharding;
import dev.flotilla.proto.kv.v1.Seal;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the records of moves in the metadata group. Writes run one at a time, each based
 * on the result of the previous one, so that parallel moves do not conflict on the slot table. A
 * failed write is recomputed and retried indefinitely, because the move cannot proceed without it.
 * A move in the phase {@code WAITING} has failed and awaits its next attempt.
 */
final class MoveRecords {
  private static final Logger LOG = LoggerFactory.getLogger(MoveRecords.class);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final StateStore store;
  private final Timers timers;
  private @Nullable ClusterState state;
  private CompletableFuture<?> lastWrite = completedFuture(true);

  MoveRecords(StateStore store, Timers timers) {
    this.store = store;
    this.timers = timers;
  }

  /** Returns the newest known cluster state, including this object's own writes. */
  ClusterState state() {
    return Objects.requireNonNull(state);
  }

  void updateState(ClusterState next) {
    if (state == null || next.revision() >= state.revision()) {
      state = next;
    }
  }

  /** Returns the group's outgoing move, with its id (the revision at which copying began). */
  Optional<Move> outgoingMove(int source) {
    return Optional.ofNullable(state().slotMoves().get(source))
        .map(move ->
            move.getPhase() == MovePhase.MOVE_PHASE_COPYING
                ? move.toBuilder().setId(state().revisionOf(StateKeys.SLOT_MOVES + source)).build()
                : move);
  }

  /** Returns the move's current record, or empty if the move has ended. */
  Optional<Move> current(Move move) {
    return outgoingMove(move.getSource())
        .filter(
            now -> now.getId() == move.getId() && now.getPhase() != MovePhase.MOVE_PHASE_WAITING);
  }

  private boolean isInPhase(Move move, MovePhase phase) {
    return current(move).filter(now -> now.getPhase() == phase).isPresent();
  }

  /** Checks that the metadata group is available. Completes with whether the move is undecided. */
  CompletableFuture<Boolean> confirmUndecided(Move move) {
    return store
        .read()
        .thenAccept(this::updateState)
        .thenApply(_ -> isInPhase(move, MovePhase.MOVE_PHASE_COPYING));
  }

  /** Records the start. Completes with the move and its id, or empty if it has become invalid. */
  CompletableFuture<Optional<Move>> begin(Move move) {
    Move copying = move.toBuilder().setPhase(MovePhase.MOVE_PHASE_COPYING).build();
    return write(
            (baseState, change) -> {
              if (canStart(move)
                  && move.getSlotsList().stream()
                      .allMatch(slot -> baseState.slots().groupOf(slot) == move.getSource())) {
                requireGroupsUnchanged(change.put(copying), move);
              }
            })
        .thenApply(revision -> revision.map(id -> copying.toBuilder().setId(id).build()));
  }

  /** Records why a move could not begin, and leaves it {@code WAITING} for its next attempt. */
  CompletableFuture<?> postpone(Move move) {
    return write((_, change) -> {
      if (canStart(move)) {
        requireGroupsUnchanged(change.put(asWaiting(move)), move);
      }
    });
  }

  private boolean canStart(Move move) {
    return exists(move.getSource())
        && exists(move.getTarget())
        && outgoingMove(move.getSource()).stream()
            .allMatch(last -> last.getPhase() == MovePhase.MOVE_PHASE_WAITING);
  }

  private boolean exists(int group) {
    var spec = state().groupSpecs().get(group);
    return spec != null && spec.getState() != GroupState.GROUP_STATE_REMOVED;
  }

  private static void requireGroupsUnchanged(StateChange change, Move move) {
    change
        .requireUnchanged(StateKeys.GROUP_SPECS + move.getSource())
        .requireUnchanged(StateKeys.GROUP_SPECS + move.getTarget());
  }

  /** Commits the move by assigning its slots to the target group, unless it is already decided. */
  CompletableFuture<?> commit(Move move, Seal seal) {
    return writeIf(
        move,
        MovePhase.MOVE_PHASE_COPYING,
        change -> {
          ClusterLayout table = tableAfterMove(state(), move, seal.getFrozenIndex());
          change
              .put(table)
              .put(
                  move.toBuilder()
                      .setPhase(MovePhase.MOVE_PHASE_COMMITTED)
                      .clearProblem()
                      .setEpoch(table.getEpoch())
                      .setDigest(seal.getDigest())
                      .build());
        });
  }

  /**
   * Returns the slot table of the next epoch, in which the target owns the slots. The source
   * stopped serving them at {@code frozenIndex}.
   */
  private static ClusterLayout tableAfterMove(ClusterState state, Move move, long frozenIndex) {
    long epoch = state.slotTableRecord().getEpoch() + 1;
    ClusterLayout.Builder table = state.slotTableRecord().toBuilder().setEpoch(epoch);
    move.getSlotsList().forEach(slot -> table.setSlotOwners(slot, move.getTarget()));
    SortedMap<Integer, GroupEpoch> epochs = new TreeMap<>();
    table.getGroupEpochsList().forEach(group -> epochs.put(group.getGroup(), group));
    GroupEpoch target = epochs.getOrDefault(move.getTarget(), GroupEpoch.getDefaultInstance());
    epochs.put(
        move.getTarget(), target.toBuilder().setGroup(move.getTarget()).setEpoch(epoch).build());
    epochs.put(
        move.getSource(),
        GroupEpoch.newBuilder()
            .setGroup(move.getSource())
            .setEpoch(epoch)
            .setFrozenIndex(frozenIndex)
            .build());
    return table.clearGroupEpochs().addAllGroupEpochs(epochs.values()).build();
  }

  /** Aborts the move, leaving its slots with the source group, unless it is already decided. */
  CompletableFuture<?> abort(Move move) {
    return writeIf(
        move,
        MovePhase.MOVE_PHASE_COPYING,
        change -> change.put(move.toBuilder().setPhase(MovePhase.MOVE_PHASE_ABORTED).build()));
  }

  /** Records why a committed or aborted move cannot finish. */
  CompletableFuture<?> recordProblem(Move move, String problem) {
    return writeIf(
        move, move.getPhase(), change -> change.put(move.toBuilder().setProblem(problem).build()));
  }

  /**
   * Ends a decided move, and records its pause and the measured rate in the resharding's
   * statistics. Completes with false if another driver has already ended the move.
   */
  CompletableFuture<Boolean> end(Move move, long pauseNanos, Optional<Pace> rate) {
    long pauseMicros = TimeUnit.NANOSECONDS.toMicros(pauseNanos);
    return writeIf(
            move,
            move.getPhase(),
            change -> {
              if (move.getPhase() == MovePhase.MOVE_PHASE_ABORTED) {
                change.put(asWaiting(move));
              } else {
                change.delete(StateKeys.SLOT_MOVES + move.getSource());
              }
              state()
                  .resharding()
                  .filter(last -> rate.isPresent() || pauseMicros > last.getLongestPauseMicros())
                  .map(last -> withStatistics(last, pauseMicros, rate))
                  .ifPresent(change::put);
            })
        .thenApply(Optional::isPresent);
  }

  private static Resharding withStatistics(Resharding last, long pauseMicros, Optional<Pace> rate) {
    Resharding.Builder next = last.toBuilder();
    rate.ifPresent(next::setPace);
    return next.setLongestPauseMicros(Math.max(pauseMicros, last.getLongestPauseMicros())).build();
  }

  /** Deletes the record of a waiting move that is no longer needed. */
  CompletableFuture<?> deleteWaiting(Move waiting) {
    return write((_, change) -> {
      if (outgoingMove(waiting.getSource()).equals(Optional.of(waiting))) {
        change.delete(StateKeys.SLOT_MOVES + waiting.getSource());
      }
    });
  }

  private static Move asWaiting(Move move) {
    return move.toBuilder()
        .setPhase(MovePhase.MOVE_PHASE_WAITING)
        .clearId()
        .clearSlots()
        .clearKeys()
        .clearBytes()
        .build();
  }

  private CompletableFuture<Optional<Long>> writeIf(
      Move move, MovePhase phase, Consumer<StateChange> buildChange) {
    return write((_, change) -> {
      if (isInPhase(move, phase)) {
        buildChange.accept(change);
      }
    });
  }

  /**
   * Queues a write. Completes with its revision, or empty if {@code buildChange} produced no
   * change, as when an earlier attempt succeeded but its response was lost.
   */
  private CompletableFuture<Optional<Long>> write(
      BiConsumer<ClusterState, StateChange> buildChange) {
    Write write = new Write(buildChange);
    CompletableFuture<Optional<Long>> written =
        lastWrite
            .thenCompose(_ -> Timers.repeatUntilDone(write::attempt))
            .thenApply(_ -> write.revision);
    lastWrite = written.exceptionally(_ -> Optional.empty());
    return written;
  }

  private final class Write {
    private final BiConsumer<ClusterState, StateChange> buildChange;
    private Optional<Long> revision = Optional.empty();
    private boolean isStale;
    private int failures;

    Write(BiConsumer<ClusterState, StateChange> buildChange) {
      this.buildChange = buildChange;
    }

    CompletableFuture<Boolean> attempt() {
      CompletableFuture<Boolean> done =
          isStale
              ? store.read().thenAccept(MoveRecords.this::updateState).thenCompose(_ -> commit())
              : commit();
      isStale = true;
      return done.exceptionallyCompose(failure -> {
        LOG.info("event=move-waits-for-meta why=\"{}\"", MoveFailure.of(failure).reason());
        return timers
            .sleep(timers.backoffNanos(failures++, MAX_BACKOFF_NANOS))
            .thenApply(_ -> false);
      });
    }

    private CompletableFuture<Boolean> commit() {
      StateChange change = new StateChange(state());
      buildChange.accept(state(), change);
      if (change.isEmpty()) {
        return completedFuture(true);
      }
      return store
          .commit(change)
          .thenApply(written -> {
            written.ifPresent(at -> {
              revision = Optional.of(at);
              if (at > state().revision()) {
                state = change.result(at);
              }
            });
            return written.isPresent();
          });
    }
  }
}
