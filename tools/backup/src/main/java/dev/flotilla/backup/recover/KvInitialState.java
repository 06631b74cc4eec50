package dev.flotilla.backup.recover;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvRestore;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The {@link InitialState} of a group that owns slots. The state has the slots that the metadata
 * group assigns to the group, because the surviving log may have missed a move. If the log lacks
 * slots that were moving to this group, they are copied from the move's source, which keeps them
 * until the new owner serves them.
 *
 * <p>All two-phase commit records are kept: locks, decisions and fences. The other groups keep
 * running, so those transactions are left to the nodes' task that finishes abandoned ones.
 */
final class KvInitialState implements InitialState {
  private static final int MAX_RANGES_SHOWN = 100;

  private static final String PARTIAL_TRANSACTIONS_WARNING =
      "A transaction over several groups may be left in part, if a lost write was one of its steps,"
          + " and its retry may repeat the other parts. Only flotilla restore keeps each transaction"
          + " whole.";

  private final ClusterState state;
  private final GroupSpec group;
  private final ProgressMeter progress;
  private final @Nullable Replay replayed;

  /** The offline group state that supplies each slot's records, indexed by slot. */
  private final @Nullable KvCopy[] sources = new @Nullable KvCopy[Slots.COUNT];

  private final List<KvCopy> copies = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  /** The slots for which no copy has been found yet. */
  private final BitSet missing = new BitSet();

  private KvInitialState(
      ClusterState state, GroupSpec group, @Nullable Replay replayed, ProgressMeter progress) {
    this.state = state;
    this.group = group;
    this.replayed = replayed;
    this.progress = progress;
    state.slots().ranges(group.getId()).forEach(range -> missing.set(range.from(), range.to()));
  }

  /**
   * Finds a copy of each of the group's slots.
   *
   * @param replayed the replay of the group's newest log, or null if no log survives
   * @throws RecoveryRefused if slots are lost, and the operator has not accepted that
   */
  static KvInitialState of(
      ClusterSurvey survey,
      GroupSpec group,
      @Nullable Replay replayed,
      SurvivingLogs survivingLogs,
      boolean acceptEmpty,
      ProgressMeter progress)
      throws IOException {
    KvInitialState initial = new KvInitialState(survey.state(), group, replayed, progress);
    if (replayed != null) {
      KvCopy copy = new KvCopy(replayed.engine());
      // Besides the owned slots, slots that were moving in or out can be complete.
      initial.addSource(copy, copy.completeSlots());
    }
    for (Move move : survey.state().slotMoves().values()) {
      if (move.getTarget() == group.getId() && move.getPhase() == MovePhase.MOVE_PHASE_COMMITTED) {
        initial.addMoveSource(move, survivingLogs);
      }
    }
    initial.checkMissingSlots(acceptEmpty);
    if (!QuorumStatus.of(survey, group.getId()).hasEveryWrite()) {
      initial.warnings.add(PARTIAL_TRANSACTIONS_WARNING);
    }
    return initial;
  }

  /** Uses the copy for the offered slots that are still missing, and returns their number. */
  private int addSource(KvCopy copy, BitSet offered) {
    offered.and(missing);
    offered.stream().forEach(slot -> sources[slot] = copy);
    missing.andNot(offered);
    copies.add(copy);
    return offered.cardinality();
  }

  /**
   * Takes missing slots from the source group of a move. If that group has already been recovered,
   * its new state lacks the slots. A recovery keeps copies of the replicas that it replaces, so all
   * of the group's surviving logs are tried.
   */
  private void addMoveSource(Move move, SurvivingLogs survivingLogs) throws IOException {
    GroupSpec source = state.groupSpecs().get(move.getSource());
    BitSet wanted = new BitSet();
    move.getSlotsList().stream().filter(missing::get).forEach(wanted::set);
    if (source == null || wanted.isEmpty()) {
      return;
    }
    for (LogSource log : survivingLogs.logs(source.getId())) {
      KvCopy copy = new KvCopy(survivingLogs.replay(source, log).engine());
      BitSet offered = copy.completeSlots();
      offered.and(wanted);
      if (!offered.isEmpty()) {
        warnings.add(
            "%s that were moving to %s come from %s, %s."
                .formatted(
                    formatSlotCount(addSource(copy, offered)),
                    group.getName(),
                    source.getName(),
                    log.description()));
        return;
      }
    }
  }

  private void checkMissingSlots(boolean acceptEmpty) {
    if (missing.isEmpty()) {
      return;
    }
    String message =
        "No copy is left of %s of %s: %s."
            .formatted(
                formatSlotCount(missing.cardinality()), group.getName(), formatRanges(missing));
    if (!acceptEmpty) {
      throw new RecoveryRefused(
          message,
          "Name a backup with --archive, or let them start empty with --accept-empty-slots.");
    }
    warnings.add(message + " Their keys are lost, and they start empty.");
  }

  static String formatSlotCount(int slots) {
    return slots == 1 ? "1 slot" : slots + " slots";
  }

  /** Formats slots in the form {@code 3, 7-9}. */
  private static String formatRanges(BitSet slots) {
    List<String> ranges = new ArrayList<>();
    for (int from = slots.nextSetBit(0); from >= 0; ) {
      int to = slots.nextClearBit(from);
      ranges.add(to - from == 1 ? Integer.toString(from) : from + "-" + (to - 1));
      from = slots.nextSetBit(to);
    }
    int more = ranges.size() - MAX_RANGES_SHOWN;
    return more <= 0
        ? String.join(", ", ranges)
        : String.join(", ", ranges.subList(0, MAX_RANGES_SHOWN)) + " and " + more + " more ranges";
  }

  @Override
  public List<String> warnings() {
    return warnings;
  }

  /** Returns the highest log index, revision or slot table version in any copy. */
  @Override
  public long highestCounter() {
    return copies.stream().mapToLong(KvCopy::highestCounter).max().orElse(0);
  }

  @Override
  public KvEngine build(AppliedPosition origin, List<Integer> initialVoters, KvEngine empty) {
    // A copy at epoch 0 was never assigned slots or settings. The metadata group may hold a higher
    // limit on value sizes, which the copy has not received yet.
    KvSettings settings =
        copies.stream()
            .filter(copy -> copy.epoch() > 0)
            .map(KvCopy::settings)
            .findFirst()
            .orElseGet(() -> KvSettings.of(state.settings()))
            .withValueLimitAtLeast(state.desiredValueLimit());
    // The new log begins at origin, and expiry times are shifted by 0. The group will reject the
    // commands of moves whose id is at most the last argument. Move ids are revisions of the
    // metadata group, so its current revision covers all moves that began before this recovery.
    KvRestore restore =
        new KvRestore(
            origin,
            state.slots().epochOf(group.getId()),
            settings,
            state.slots().ranges(group.getId()),
            0,
            state.revision());
    // A replayed state that has exactly the group's slots is converted in place.
    if (replayed != null && restore.canReuse(copies.getFirst())) {
      restore.reuse(replayed.engine());
      return replayed.engine();
    }
    progress.begin(
        "building " + group.getName(), replayed == null ? 0 : copies.getFirst().keyBytes());
    restore.build(empty, slot -> Optional.ofNullable(sources[slot]), progress::advance);
    progress.end();
    return empty;
  }
}
