package dev.flotilla.backup.recover;

import static dev.flotilla.proto.control.v1.MovePhase.MOVE_PHASE_ABORTED;
import static dev.flotilla.proto.control.v1.MovePhase.MOVE_PHASE_COMMITTED;
import static dev.flotilla.proto.control.v1.MovePhase.MOVE_PHASE_COPYING;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.GroupEpoch;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.kv.v1.MoveSide;
import dev.flotilla.proto.kv.v1.MoveSide.Phase;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reconciles the slot table and the move records with the groups' reports, after the metadata group
 * has lost writes.
 *
 * <p>A group is <i>serving</i> if it has a leader, and <i>lost</i> if it has no majority. A move is
 * <i>open</i> while a group waits for its next step. Every open move is recorded as committed or
 * aborted, so that the metadata group's leader finishes it:
 *
 * <ul>
 *   <li>A decision that a node has seen is kept, because that node may still execute it.
 *   <li>A move whose slots were activated or released is committed.
 *   <li>A frozen move whose target may be a lost group is committed too. That group may already
 *       have accepted writes to the slots. After an abort, the source would give the revisions of
 *       those writes to different ones. The later recovery of the lost group copies the slots from
 *       the source, and raises their revision counters.
 *   <li>Any other move is aborted.
 *   <li>A slot that no serving group owns is assigned to a lost group.
 * </ul>
 */
final class TableCorrection {

  /**
   * The corrected slot table and move records.
   *
   * @param moves the move records, by source group
   * @param reassigned the slots whose owner has changed
   * @param unrecordedMoves the number of unfinished moves that had no record
   */
  record Result(
      ClusterLayout table,
      SortedMap<Integer, Move> moves,
      BitSet reassigned,
      int unrecordedMoves) {}

  private final ClusterState known;
  private final long epoch;
  private final List<ReportedSlots> serving;
  private final List<ReportedSlots> lost;
  private final SortedMap<Integer, Move> recorded = new TreeMap<>();
  private final int[] owners = new int[Slots.COUNT];

  /** The slots that have been assigned to a serving group. */
  private final BitSet assigned = new BitSet();

  /** The moves that serving groups wait for, by id. */
  private final SortedMap<Long, Move> openMoves = new TreeMap<>();

  private TableCorrection(ClusterState known, List<ReportedSlots> groups, long epoch) {
    this.known = known;
    this.epoch = epoch;
    this.serving = groups.stream().filter(ReportedSlots::hasLeader).toList();
    this.lost = groups.stream().filter(group -> !group.hasLeader()).toList();
    known
        .slotMoves()
        .keySet()
        .forEach(source -> recorded.put(source, abortIfUndecided(known, source)));
    IntStream.range(0, Slots.COUNT).forEach(slot -> owners[slot] = known.slots().groupOf(slot));
  }

  /**
   * Computes the correction.
   *
   * @param known a state that the metadata group has committed
   * @param groups all groups that can own slots; a lost group's report comes from a surviving copy
   *     of its data, or is empty
   * @param epoch the corrected table's epoch (version), which must exceed all earlier ones
   */
  static Result of(ClusterState known, List<ReportedSlots> groups, long epoch) {
    return new TableCorrection(known, groups, epoch).correct();
  }

  /**
   * Returns the record of a group's outgoing move, changed to aborted if the move is still copying.
   * A move's id is the revision at which its record entered the copying phase, and is filled in
   * with the decision.
   */
  static Move abortIfUndecided(ClusterState state, int source) {
    Move move = state.slotMoves().getOrDefault(source, Move.getDefaultInstance());
    return move.getPhase() == MOVE_PHASE_COPYING
        ? move.toBuilder()
            .setId(state.revisionOf(StateKeys.SLOT_MOVES + source))
            .setPhase(MOVE_PHASE_ABORTED)
            .build()
        : move;
  }

  private Result correct() {
    for (ReportedSlots group : serving) {
      group.owned().stream()
          .filter(slot -> !group.frozen().get(slot))
          .forEach(slot -> assign(slot, group.group()));
    }
    // Process the newest move first, because it determines a slot's owner.
    serving.stream()
        .filter(group -> ReportedSlots.isOpen(group.outgoingMove()))
        .sorted(
            Comparator.comparingLong((ReportedSlots group) -> group.outgoingMove().getId())
                .reversed())
        .forEach(this::decideOutgoing);
    List<ReportedSlots> targets =
        serving.stream()
            .filter(group -> ReportedSlots.isOpen(group.incomingMove()))
            .filter(group -> !openMoves.containsKey(group.incomingMove().getId()))
            .toList();
    targets.forEach(this::commitIfReleased);
    IntStream.range(0, Slots.COUNT)
        .filter(slot -> !assigned.get(slot))
        .forEach(slot -> owners[slot] = lostOwnerOf(slot));
    for (ReportedSlots target : targets) {
      MoveSide side = target.incomingMove();
      int source = sourceOf(side).orElse(owners[side.getSlots(0)]);
      openMoves.putIfAbsent(
          side.getId(), moveRecord(side, source, target.group(), MOVE_PHASE_ABORTED));
    }
    SortedMap<Integer, Move> moves = moves();
    BitSet reassigned = new BitSet();
    IntStream.range(0, Slots.COUNT)
        .filter(slot -> owners[slot] != known.slots().groupOf(slot))
        .forEach(reassigned::set);
    int unrecordedMoves =
        (int) openMoves.keySet().stream().filter(id -> recordOf(id).isEmpty()).count();
    return new Result(table(moves, reassigned), moves, reassigned, unrecordedMoves);
  }

  private void assign(int slot, int owner) {
    if (!assigned.get(slot)) {
      assigned.set(slot);
      owners[slot] = owner;
    }
  }

  private Optional<Move> recordOf(long id) {
    return recorded.values().stream().filter(move -> move.getId() == id).findFirst();
  }

  /**
   * Returns whether the known state has the given decision for a move. A record that is still
   * copying does not count as aborted, because a later decision may have been lost.
   */
  private boolean wasDecided(long id, MovePhase phase) {
    return known.slotMoves().values().stream()
        .anyMatch(move -> move.getId() == id && move.getPhase() == phase);
  }

  private Optional<ReportedSlots> groupWith(Predicate<ReportedSlots> condition) {
    return Stream.concat(serving.stream(), lost.stream()).filter(condition).findFirst();
  }

  private Optional<Integer> sourceOf(MoveSide side) {
    return recordOf(side.getId())
        .map(Move::getSource)
        .or(() ->
            groupWith(it -> it.outgoingMove().getId() == side.getId()).map(ReportedSlots::group));
  }

  private boolean isLost(int group) {
    return lost.stream().anyMatch(it -> it.group() == group);
  }

  private void decideOutgoing(ReportedSlots source) {
    MoveSide side = source.outgoingMove();
    long id = side.getId();
    Optional<Integer> otherOwner =
        side.getSlotsList().stream().filter(assigned::get).findFirst().map(slot -> owners[slot]);
    int target =
        recordOf(id)
            .map(Move::getTarget)
            .or(() -> groupWith(it -> it.incomingMove().getId() == id).map(ReportedSlots::group))
            .or(() -> otherOwner)
            .or(() -> likelyLostOwnerOf(side.getSlots(0), source.group()))
            .orElse(source.group());
    boolean committed =
        side.getPhase() != Phase.PHASE_FROZEN
            || otherOwner.isPresent()
            || wasDecided(id, MOVE_PHASE_COMMITTED)
            || (isLost(target) && !wasDecided(id, MOVE_PHASE_ABORTED));
    openMoves.put(
        id,
        moveRecord(
            side, source.group(), target, committed ? MOVE_PHASE_COMMITTED : MOVE_PHASE_ABORTED));
    boolean activates = serving.stream().anyMatch(it -> isReady(it, id));
    for (int slot : side.getSlotsList()) {
      if (!committed || activates) {
        assign(slot, committed ? target : source.group());
      } else if (!assigned.get(slot) && !wasDecided(id, MOVE_PHASE_COMMITTED)) {
        owners[slot] = target;
      }
    }
  }

  private static boolean isReady(ReportedSlots target, long id) {
    return target.incomingMove().getId() == id
        && target.incomingMove().getPhase() == Phase.PHASE_READY;
  }

  /**
   * Commits an incoming move if the target is ready, and the source has released the slots or the
   * commit is recorded. Handles the moves whose source is lost or has not frozen the slots.
   */
  private void commitIfReleased(ReportedSlots target) {
    MoveSide side = target.incomingMove();
    long id = side.getId();
    boolean released =
        lost.stream()
            .map(ReportedSlots::outgoingMove)
            .filter(it -> it.getId() == id && ReportedSlots.isOpen(it))
            .anyMatch(it -> it.getPhase() != Phase.PHASE_FROZEN);
    if (isReady(target, id) && (released || wasDecided(id, MOVE_PHASE_COMMITTED))) {
      int source = sourceOf(side).orElseThrow();
      openMoves.put(id, moveRecord(side, source, target.group(), MOVE_PHASE_COMMITTED));
      side.getSlotsList().forEach(slot -> assign(slot, target.group()));
    }
  }

  /**
   * Returns the move's record in the given phase, reconstructing it if necessary. A reconstructed
   * commit lacks the data's digest, so the source deletes its copy without checking it.
   */
  private Move moveRecord(MoveSide side, int source, int target, MovePhase phase) {
    return recordOf(side.getId())
        .filter(move -> move.getPhase() == phase)
        .orElseGet(() ->
            Move.newBuilder()
                .setId(side.getId())
                .setSource(source)
                .setTarget(target)
                .addAllSlots(side.getSlotsList())
                .setPhase(phase)
                .setEpoch(phase == MOVE_PHASE_COMMITTED ? epoch : 0)
                .setDigestLost(phase == MOVE_PHASE_COMMITTED)
                .build());
  }

  /**
   * Returns whether a lost group's copy has seen a move that the table lacks. If not, the table
   * takes precedence.
   */
  private boolean isAhead(ReportedSlots copy) {
    return copy.report().getEpoch() > known.slots().epochOf(copy.group());
  }

  private int lostOwnerOf(int slot) {
    int tableOwner = owners[slot];
    Optional<ReportedSlots> reportedOwner =
        lost.stream()
            .filter(it -> isAhead(it) && it.owned().get(slot))
            .filter(it ->
                !it.frozen().get(slot)
                    || !wasDecided(it.outgoingMove().getId(), MOVE_PHASE_COMMITTED))
            .max(
                Comparator.comparing((ReportedSlots it) -> !it.frozen().get(slot))
                    .thenComparingLong(it -> it.report().getEpoch()));
    if (reportedOwner.isPresent()) {
      return reportedOwner.get().group();
    }
    Optional<ReportedSlots> owner = groupWith(it -> it.group() == tableOwner);
    boolean hasReleased =
        owner
            .filter(it -> it.hasLeader() ? it.report().getEpoch() > 0 : isAhead(it))
            .filter(it -> it.hasLeader() || !it.arriving().get(slot))
            .isPresent();
    if (!hasReleased) {
      return tableOwner;
    }
    return likelyLostOwnerOf(slot, tableOwner)
        .or(() -> Optional.of(tableOwner).filter(this::isLost))
        .orElseThrow(() ->
            new RecoveryRefused(
                "No group has slot " + slot + ", although all that the nodes know of answer.",
                "Start the nodes that are down, and repeat the command."));
  }

  /**
   * Returns the lost group that most likely received a slot that no serving group owns. Prefers a
   * group that was receiving the slot, and then the slot's owner once resharding is complete.
   */
  private Optional<Integer> likelyLostOwnerOf(int slot, int from) {
    return lost.stream()
        .filter(it -> it.group() != from)
        .max(
            Comparator.comparing((ReportedSlots it) -> it.arriving().get(slot))
                .thenComparing(it -> known.eventualSlots().groupOf(slot) == it.group())
                .thenComparingInt(ReportedSlots::group))
        .map(ReportedSlots::group);
  }

  private SortedMap<Integer, Move> moves() {
    SortedMap<Integer, Move> moves = new TreeMap<>(recorded);
    // Record moves between lost groups, so that the target's recovery finds the slots.
    for (ReportedSlots source : lost) {
      MoveSide side = source.outgoingMove();
      int owner = ReportedSlots.isOpen(side) ? owners[side.getSlots(0)] : source.group();
      if (owner != source.group() && isLost(owner) && mayReplace(source.group(), side.getId())) {
        moves.put(source.group(), moveRecord(side, source.group(), owner, MOVE_PHASE_COMMITTED));
      }
    }
    // Each source has only one record. Use it for the oldest open move, because a group rejects
    // later moves until its open one has ended.
    for (Move move : openMoves.reversed().values()) {
      if (mayReplace(move.getSource(), move.getId())) {
        moves.put(move.getSource(), move);
      }
    }
    return moves;
  }

  private boolean mayReplace(int source, long id) {
    Move last = recorded.get(source);
    return last == null || last.getId() <= id || last.getPhase() != MOVE_PHASE_COMMITTED;
  }

  /**
   * Builds the corrected table. Each group's epoch must be one that the group will reach, because a
   * key listing waits until the group reports that epoch, so as to miss no migrating key.
   */
  private ClusterLayout table(SortedMap<Integer, Move> moves, BitSet reassigned) {
    SortedMap<Integer, GroupEpoch> epochs = new TreeMap<>();
    known
        .slotTableRecord()
        .getGroupEpochsList()
        .forEach(entry -> epochs.put(entry.getGroup(), entry));
    for (ReportedSlots group : Stream.concat(serving.stream(), lost.stream()).toList()) {
      int id = group.group();
      long next = group.hasLeader() ? finalEpochOf(group, moves) : lostEpochOf(id, reassigned);
      if (next != 0 && next != known.slots().epochOf(id)) {
        // A watch follows slots to their new group once it has read the old group's log up to the
        // freeze. That index is unknown for an unrecorded move, so use an upper bound. At worst, a
        // watch then assumes that it has missed changes, and restarts.
        long frozenIndex =
            Math.max(known.slots().frozenIndex(id), group.report().getAppliedIndex());
        epochs.put(
            id,
            GroupEpoch.newBuilder()
                .setGroup(id)
                .setEpoch(next)
                .setFrozenIndex(frozenIndex)
                .build());
      }
    }
    List<Integer> slotOwners = new ArrayList<>(Slots.COUNT);
    IntStream.of(owners).forEach(slotOwners::add);
    return known.slotTableRecord().toBuilder()
        .setEpoch(epoch)
        .clearSlotOwners()
        .addAllSlotOwners(slotOwners)
        .clearGroupEpochs()
        .addAllGroupEpochs(epochs.values())
        .build();
  }

  private static long finalEpochOf(ReportedSlots group, SortedMap<Integer, Move> moves) {
    long last = group.report().getEpoch();
    for (Move move : moves.values()) {
      boolean releases = group.outgoingMove().getId() == move.getId() && !group.frozen().isEmpty();
      if (move.getPhase() == MOVE_PHASE_COMMITTED && (releases || isReady(group, move.getId()))) {
        last = Math.max(last, move.getEpoch());
      }
    }
    return last;
  }

  private long lostEpochOf(int group, BitSet reassigned) {
    boolean changed =
        reassigned.stream()
            .anyMatch(slot -> owners[slot] == group || known.slots().groupOf(slot) == group);
    return changed ? epoch : known.slots().epochOf(group);
  }
}
