package dev.flotilla.backup.recover;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvRestore;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.slot.Slots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds the state from which a sharded group restarts after a recovery from quorum loss. The state
 * has the slots that the metadata group assigns to it, because the surviving log may have missed a
 * move (slot migration). Slots that the log lacks are copied from the source of a committed move,
 * which deletes them only after the destination has served them.
 *
 * <p>All two-phase commit records are kept: locks, decisions, and the fences that reject late
 * steps. The other groups keep running, so only normal lock resolution can determine the outcome of
 * those transactions.
 */
final class KvFirstState implements FirstState {
  private static final int MAX_RANGES_NAMED = 100;

  private static final String HALF_TRANSACTIONS =
      "A transaction over several groups may be left in part, if a lost write was one of its steps,"
          + " and its retry may repeat the other parts. Only flotilla restore keeps each transaction"
          + " whole.";

  private final ClusterState state;
  private final GroupSpec group;
  private final ProgressMeter progress;
  private final @Nullable Replay own;
  private final @Nullable KvCopy[] sources = new @Nullable KvCopy[Slots.COUNT];
  private final List<KvCopy> copies = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  /** The slots for which no copy has been found yet. */
  private final BitSet missing = new BitSet();

  private KvFirstState(
      ClusterState state, GroupSpec group, @Nullable Replay own, ProgressMeter progress) {
    this.state = state;
    this.group = group;
    this.own = own;
    this.progress = progress;
    state.slots().ranges(group.getId()).forEach(range -> missing.set(range.from(), range.to()));
  }

  /**
   * Finds a copy of each of the group's slots.
   *
   * @param own the replay of the group's newest log, or null if no log survives
   * @throws RecoveryRefused if slots are lost, and the operator has not accepted that
   */
  static KvFirstState of(
      ClusterSurvey survey,
      GroupSpec group,
      @Nullable Replay own,
      Remains remains,
      boolean acceptEmpty,
      ProgressMeter progress)
      throws IOException {
    KvFirstState first = new KvFirstState(survey.state(), group, own, progress);
    if (own != null) {
      KvCopy copy = new KvCopy(own.engine());
      first.take(copy, copy.complete());
    }
    for (Move move : survey.state().moves().values()) {
      if (move.getTarget() == group.getId() && move.getPhase() == MovePhase.MOVE_PHASE_COMMITTED) {
        first.borrow(move, remains);
      }
    }
    first.accept(acceptEmpty);
    if (survey.state().level() >= Levels.V0_4
        && !GroupStanding.of(survey, group.getId()).hasEveryWrite()) {
      first.notes.add(HALF_TRANSACTIONS);
    }
    return first;
  }

  /** Uses the copy for the offered slots that are still missing, and returns their number. */
  private int take(KvCopy copy, BitSet offered) {
    offered.and(missing);
    offered.stream().forEach(slot -> sources[slot] = copy);
    missing.andNot(offered);
    copies.add(copy);
    return offered.cardinality();
  }

  /**
   * Takes missing slots from the source group of a move. A source that was itself recovered has
   * dropped the slots, but the replica copies kept by that recovery still have them.
   */
  private void borrow(Move move, Remains remains) throws IOException {
    GroupSpec source = state.specs().get(move.getSource());
    BitSet wanted = new BitSet();
    move.getSlotsList().stream().filter(missing::get).forEach(wanted::set);
    if (source == null || wanted.isEmpty()) {
      return;
    }
    for (LogSource log : remains.logs(source.getId())) {
      KvCopy copy = new KvCopy(remains.replay(source, log).engine());
      BitSet offered = copy.complete();
      offered.and(wanted);
      if (!offered.isEmpty()) {
        notes.add(
            "%s that were moving to %s come from %s, %s."
                .formatted(
                    count(take(copy, offered)),
                    group.getName(),
                    source.getName(),
                    log.description()));
        return;
      }
    }
  }

  private void accept(boolean acceptEmpty) {
    if (missing.isEmpty()) {
      return;
    }
    String gone =
        "No copy is left of %s of %s: %s."
            .formatted(count(missing.cardinality()), group.getName(), rangesOf(missing));
    if (!acceptEmpty) {
      throw new RecoveryRefused(
          gone, "Name a backup with --archive, or let them start empty with --accept-empty-slots.");
    }
    notes.add(gone + " Their keys are lost, and they start empty.");
  }

  static String count(int slots) {
    return slots == 1 ? "1 slot" : slots + " slots";
  }

  /** Formats slots in the form {@code 3, 7-9}. */
  private static String rangesOf(BitSet slots) {
    List<String> ranges = new ArrayList<>();
    for (int from = slots.nextSetBit(0); from >= 0; ) {
      int to = slots.nextClearBit(from);
      ranges.add(to - from == 1 ? Integer.toString(from) : from + "-" + (to - 1));
      from = slots.nextSetBit(to);
    }
    int more = ranges.size() - MAX_RANGES_NAMED;
    return more <= 0
        ? String.join(", ", ranges)
        : String.join(", ", ranges.subList(0, MAX_RANGES_NAMED)) + " and " + more + " more ranges";
  }

  @Override
  public List<String> notes() {
    return notes;
  }

  @Override
  public long highestNumber() {
    return copies.stream().mapToLong(KvCopy::highestNumber).max().orElse(0);
  }

  @Override
  public KvEngine build(AppliedPosition origin, List<Integer> founders, KvEngine empty) {
    KvSettings settings =
        copies.stream()
            .filter(copy -> copy.epoch() > 0)
            .map(KvCopy::settings)
            .findFirst()
            .orElseGet(() -> KvSettings.of(state.settings()))
            .withValuesOf(state.wantedValueLimit());
    // A move's id is a revision of the metadata group, so passing the current revision makes all
    // steps of earlier moves stale.
    KvRestore restore =
        new KvRestore(
            origin,
            state.slots().epochOf(group.getId()),
            settings,
            state.slots().ranges(group.getId()),
            0,
            state.revision());
    if (own != null && restore.canReuse(copies.getFirst())) {
      restore.reuse(own.engine());
      return own.engine();
    }
    progress.begin("building " + group.getName(), own == null ? 0 : copies.getFirst().keyBytes());
    restore.build(empty, slot -> Optional.ofNullable(sources[slot]), progress::advance);
    progress.end();
    return empty;
  }
}
