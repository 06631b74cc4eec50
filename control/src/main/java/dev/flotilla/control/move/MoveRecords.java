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
 * Reads and writes the records of moves (slot migrations) in the metadata group. Writes run one at
 * a time, each based on the result of the previous one, so that parallel moves do not conflict on
 * the slot table. A failed write is recomputed and retried indefinitely, because the move cannot
 * proceed without it.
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

  void learn(ClusterState next) {
    if (state == null || next.revision() >= state.revision()) {
      state = next;
    }
  }

  /** Returns the group's outgoing move, with its id filled in. */
  Optional<Move> of(int source) {
    return Optional.ofNullable(state().moves().get(source))
        .map(move ->
            move.getPhase() == MovePhase.MOVE_PHASE_COPYING
                ? move.toBuilder().setId(state().revisionOf(StateKeys.MOVES + source)).build()
                : move);
  }

  /** Returns the move's current record, or empty if the move has ended. */
  Optional<Move> current(Move move) {
    return of(move.getSource())
        .filter(
            now -> now.getId() == move.getId() && now.getPhase() != MovePhase.MOVE_PHASE_WAITING);
  }

  private boolean isIn(Move move, MovePhase phase) {
    return current(move).filter(now -> now.getPhase() == phase).isPresent();
  }

  /**
   * Checks that the metadata group is available, and completes with whether the move is neither
   * committed nor aborted yet.
   */
  CompletableFuture<Boolean> confirm(Move move) {
    return store
        .read()
        .thenAccept(this::learn)
        .thenApply(_ -> isIn(move, MovePhase.MOVE_PHASE_COPYING));
  }

  /**
   * Records the start of a move. Completes with the move and its new id, or empty if a change to
   * the cluster has invalidated the move.
   */
  CompletableFuture<Optional<Move>> begin(Move move) {
    Move copying = move.toBuilder().setPhase(MovePhase.MOVE_PHASE_COPYING).build();
    return write(
            (basis, change) -> {
              if (canStart(move)
                  && move.getSlotsList().stream()
                      .allMatch(slot -> basis.slots().groupOf(slot) == move.getSource())) {
                requireGroups(change.put(copying), move);
              }
            })
        .thenApply(revision -> revision.map(id -> copying.toBuilder().setId(id).build()));
  }

  /** Records why a move could not begin. */
  CompletableFuture<?> postpone(Move move) {
    return write((_, change) -> {
      if (canStart(move)) {
        requireGroups(change.put(waiting(move)), move);
      }
    });
  }

  private boolean canStart(Move move) {
    return exists(move.getSource())
        && exists(move.getTarget())
        && of(move.getSource()).stream()
            .allMatch(last -> last.getPhase() == MovePhase.MOVE_PHASE_WAITING);
  }

  private boolean exists(int group) {
    var spec = state().specs().get(group);
    return spec != null && spec.getState() != GroupState.GROUP_STATE_REMOVED;
  }

  private static void requireGroups(StateChange change, Move move) {
    change
        .requireUnchanged(StateKeys.SPECS + move.getSource())
        .requireUnchanged(StateKeys.SPECS + move.getTarget());
  }

  /**
   * Commits the move by assigning its slots to the target group, unless it is already committed or
   * aborted.
   *
   * @param seal the digest of the copied data, and the source's log index at which writes to the
   *     slots stopped
   */
  CompletableFuture<?> commit(Move move, Seal seal) {
    return writeIf(
        move,
        MovePhase.MOVE_PHASE_COPYING,
        change -> {
          ClusterLayout table = moved(state(), move, seal.getFrozenIndex());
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

  private static ClusterLayout moved(ClusterState state, Move move, long frozenIndex) {
    long epoch = state.table().getEpoch() + 1;
    ClusterLayout.Builder table = state.table().toBuilder().setEpoch(epoch);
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

  /**
   * Aborts the move, leaving its slots with the source group, unless it is already committed or
   * aborted.
   */
  CompletableFuture<?> abort(Move move) {
    return writeIf(
        move,
        MovePhase.MOVE_PHASE_COPYING,
        change -> change.put(move.toBuilder().setPhase(MovePhase.MOVE_PHASE_ABORTED).build()));
  }

  /** Records why a committed or aborted move cannot finish. */
  CompletableFuture<?> report(Move move, String problem) {
    return writeIf(
        move, move.getPhase(), change -> change.put(move.toBuilder().setProblem(problem).build()));
  }

  /**
   * Ends a committed or aborted move, and records how long it blocked requests and the measured
   * migration rate. Completes with false if another coordinator has already ended the move.
   */
  CompletableFuture<Boolean> end(Move move, long pauseNanos, Optional<Pace> pace) {
    long pauseMicros = TimeUnit.NANOSECONDS.toMicros(pauseNanos);
    return writeIf(
            move,
            move.getPhase(),
            change -> {
              if (move.getPhase() == MovePhase.MOVE_PHASE_ABORTED) {
                change.put(waiting(move));
              } else {
                change.delete(StateKeys.MOVES + move.getSource());
              }
              state()
                  .resharding()
                  .filter(last -> pace.isPresent() || pauseMicros > last.getLongestPauseMicros())
                  .map(last -> noted(last, pauseMicros, pace))
                  .ifPresent(change::put);
            })
        .thenApply(Optional::isPresent);
  }

  private static Resharding noted(Resharding last, long pauseMicros, Optional<Pace> pace) {
    Resharding.Builder next = last.toBuilder();
    pace.ifPresent(next::setPace);
    return next.setLongestPauseMicros(Math.max(pauseMicros, last.getLongestPauseMicros())).build();
  }

  /** Deletes the record of a waiting move that is no longer needed. */
  CompletableFuture<?> forget(Move waiting) {
    return write((_, change) -> {
      if (of(waiting.getSource()).equals(Optional.of(waiting))) {
        change.delete(StateKeys.MOVES + waiting.getSource());
      }
    });
  }

  private static Move waiting(Move move) {
    return move.toBuilder()
        .setPhase(MovePhase.MOVE_PHASE_WAITING)
        .clearId()
        .clearSlots()
        .clearKeys()
        .clearBytes()
        .build();
  }

  private CompletableFuture<Optional<Long>> writeIf(
      Move move, MovePhase phase, Consumer<StateChange> decide) {
    return write((_, change) -> {
      if (isIn(move, phase)) {
        decide.accept(change);
      }
    });
  }

  /**
   * Queues a write. Completes with its revision, or empty if {@code decide} produced no change, as
   * when an earlier attempt succeeded but its response was lost.
   */
  private CompletableFuture<Optional<Long>> write(BiConsumer<ClusterState, StateChange> decide) {
    Write write = new Write(decide);
    CompletableFuture<Optional<Long>> written =
        lastWrite.thenCompose(_ -> Timers.until(write::attempt)).thenApply(_ -> write.revision);
    lastWrite = written.exceptionally(_ -> Optional.empty());
    return written;
  }

  private final class Write {
    private final BiConsumer<ClusterState, StateChange> decide;
    private Optional<Long> revision = Optional.empty();
    private boolean isStale;
    private int failures;

    Write(BiConsumer<ClusterState, StateChange> decide) {
      this.decide = decide;
    }

    CompletableFuture<Boolean> attempt() {
      CompletableFuture<Boolean> done =
          isStale
              ? store.read().thenAccept(MoveRecords.this::learn).thenCompose(_ -> commit())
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
      decide.accept(state(), change);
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
