package dev.flotilla.simulation.check;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks which slots each simulated group serves at each index of its log, based on the applied
 * steps of moves (slot migrations). In a move, the source freezes (stops serving) the slots, the
 * target seals (completes and verifies) its copy, and the metadata group decides whether to commit
 * or abort. Checks that at most one group serves a slot, that only that decision ends a freeze or a
 * seal, and that neither a slot's revision nor its time (the owning group's replicated clock)
 * decreases when it moves. Coverage marks count the situations that runs are expected to reach.
 */
public final class SlotOwnership {
  /**
   * The slots that a group serves from some log index on, and the version (epoch) of that
   * assignment. The set must not be modified.
   */
  record ServedSlots(BitSet slots, long epoch) {}

  private static final class Group {
    final NavigableMap<Long, ServedSlots> byIndex = new TreeMap<>();

    /** The slots that have ever migrated away from the group. */
    final BitSet formerSlots = new BitSet();

    // The ids of the newest moves that the group has taken part in, and of the newest that it has
    // finished.
    long outgoing;
    long incoming;
    long endedOutgoing;
    long endedIncoming;

    ServedSlots servedAt(long index) {
      Map.Entry<Long, ServedSlots> entry = byIndex.floorEntry(index);
      return entry == null ? new ServedSlots(new BitSet(), 0) : entry.getValue();
    }
  }

  private final CoverageMarks marks;
  private final MetadataChecker metaChecker;
  private final Map<Integer, Group> groups = new TreeMap<>();
  private final Set<Long> frozenMoveIds = new TreeSet<>();
  private final Set<Long> sealedMoveIds = new TreeSet<>();
  private final Map<Integer, Long> revisions = new HashMap<>();

  /** The latest time, by the owning group's clock, at which a client accessed each slot. */
  private final Map<Integer, Long> lastAccessMillis = new HashMap<>();

  private long completedMigrations;

  public SlotOwnership(CoverageMarks marks, MetadataChecker metaChecker) {
    this.marks = marks;
    this.metaChecker = metaChecker;
  }

  /** Returns the number of moves whose target has begun to serve the slots. */
  public long completedMigrations() {
    return completedMigrations;
  }

  /** Returns how often the slots served by any group have changed. */
  public int changeCount() {
    return groups.values().stream().mapToInt(group -> group.byIndex.size()).sum();
  }

  /**
   * Checks that a cached record belongs to the group that serves its slot, unless ownership changed
   * during the read.
   *
   * @param since the value of {@link #changeCount} when the read began
   */
  public void checkCachedRead(int group, int slot, int since) {
    if (changeCount() == since && !servedAt(group, Long.MAX_VALUE).slots().get(slot)) {
      throw new Violation(
          "a cache has only keys that their group serves", "g%d, slot %d".formatted(group, slot));
    }
  }

  ServedSlots servedAt(int group, long index) {
    return group(group).servedAt(index);
  }

  private Group group(int id) {
    return groups.computeIfAbsent(id, _ -> new Group());
  }

  void recordAssignment(int group, long index, AssignSlots assign) {
    BitSet slots = new BitSet();
    assign.getRangesList().forEach(range -> slots.set(range.getFrom(), range.getTo()));
    if (group(group).byIndex.isEmpty()) {
      serve(group, index, slots, assign.getEpoch());
    }
  }

  /** Checks that a group has executed a request if and only if it serves the slot. */
  void checkResponse(int group, long index, int slot, Status status) {
    boolean refused = status == Status.STATUS_WRONG_SHARD || status == Status.STATUS_SLOT_MOVING;
    marks.hitIf(status == Status.STATUS_SLOT_MOVING, CoverageMark.SLOT_MOVING_ANSWERED);
    if (refused == servedAt(group, index).slots().get(slot)) {
      throw new Violation(
          "a group serves its own slots and no others",
          "g%d at %d answers %s for slot %d".formatted(group, index, status, slot));
    }
  }

  void recordAccess(int slot, long groupMillis) {
    lastAccessMillis.merge(slot, groupMillis, Math::max);
  }

  void recordRevision(int group, int slot, long revision) {
    Long before = revisions.put(slot, revision);
    if (before != null && revision <= before) {
      throw new Violation(
          "a slot's revision never goes back",
          "g%d: slot %d from %d to %d".formatted(group, slot, before, revision));
    }
  }

  /**
   * Checks a step of a move that a group has applied. After a commit, the target activates (starts
   * serving) the slots, and the source releases them. A trim deletes the copy that is no longer
   * needed.
   */
  void checkMoveStep(int id, long index, MoveCommand step, MoveResult result) {
    Group group = group(id);
    long moveId = step.getMoveId();
    Move move = metaChecker.move(moveId);
    String description =
        "g%d at %d: %s of move %d".formatted(id, index, step.getStepCase(), moveId);
    if (move == null) {
      throw new Violation("steps belong to a move in meta", description);
    }
    boolean isSource = id == move.getSource();
    boolean older = moveId < (isSource ? group.outgoing : group.incoming);
    // A seal is rejected as early until the target's clock has reached the source's. A key that has
    // expired at the source could otherwise be live again by the target's earlier time.
    marks.hitIf(
        result.getStatus() == MoveStatus.MOVE_STATUS_EARLY, CoverageMark.SEAL_WAITED_FOR_TIME);
    if (result.getMessage().contains("differs")) {
      throw new Violation("a sealed copy equals its source", description);
    }
    if (result.getStatus() != MoveStatus.MOVE_STATUS_OK || step.hasTrim()) {
      marks.hitIf(older, CoverageMark.STEP_OF_OLDER_MOVE_IGNORED);
      return;
    }
    if (older || moveId <= (isSource ? group.endedOutgoing : group.endedIncoming)) {
      throw new Violation("steps of a past move have no effect", description);
    }
    MovePhase needed =
        switch (step.getStepCase()) {
          case ACTIVATE, RELEASE -> MovePhase.MOVE_PHASE_COMMITTED;
          case ABORT -> MovePhase.MOVE_PHASE_ABORTED;
          default -> move.getPhase();
        };
    if (move.getPhase() != needed) {
      throw new Violation(
          "only the decision ends a move", description + ", which is " + move.getPhase());
    }
    BitSet slots = new BitSet();
    move.getSlotsList().forEach(slots::set);
    if (isSource) {
      group.outgoing = moveId;
      applyAtSource(id, index, step, slots);
    } else {
      group.incoming = moveId;
      applyAtTarget(id, index, step, slots, result.getClockMillis());
    }
  }

  private void applyAtSource(int id, long index, MoveCommand step, BitSet slots) {
    Group group = group(id);
    ServedSlots current = group.servedAt(index);
    if (step.hasFreeze()) {
      frozenMoveIds.add(step.getMoveId());
      BitSet remaining = (BitSet) current.slots().clone();
      remaining.andNot(slots);
      group.byIndex.put(index, new ServedSlots(remaining, current.epoch()));
      return;
    }
    group.endedOutgoing = step.getMoveId();
    if (step.hasRelease()) {
      group.formerSlots.or(slots);
      serve(id, index, new BitSet(), step.getRelease().getEpoch());
    } else if (frozenMoveIds.contains(step.getMoveId())) {
      marks.hit(CoverageMark.FROZEN_MOVE_ABORTED);
      serve(id, index, slots, current.epoch());
    }
  }

  private void applyAtTarget(int id, long index, MoveCommand step, BitSet slots, long groupMillis) {
    if (step.hasImportPage()) {
      if (step.getImportPage().getPage().hasSeal()) {
        sealedMoveIds.add(step.getMoveId());
      }
      return;
    }
    Group group = group(id);
    group.endedIncoming = step.getMoveId();
    if (step.hasAbort()) {
      marks.hitIf(sealedMoveIds.contains(step.getMoveId()), CoverageMark.SEALED_MOVE_ABORTED);
      return;
    }
    completedMigrations++;
    marks.hitIf(group.formerSlots.intersects(slots), CoverageMark.SLOT_MOVED_BACK);
    serve(id, index, slots, step.getActivate().getEpoch());
    lastAccessMillis.forEach((slot, millis) -> {
      if (slots.get(slot) && millis > groupMillis) {
        throw new Violation(
            "a slot's time never goes back",
            "slot %d was used at %d, and g%d serves it at %d"
                .formatted(slot, millis, id, groupMillis));
      }
    });
  }

  /** Records that the group also serves these slots from the given log index on. */
  private void serve(int id, long index, BitSet slots, long epoch) {
    groups.forEach((other, group) -> {
      if (other != id && group.servedAt(Long.MAX_VALUE).slots().intersects(slots)) {
        throw new Violation(
            "one group at most serves a slot", "g%d at %d, and g%d".formatted(id, index, other));
      }
    });
    ServedSlots before = servedAt(id, index);
    BitSet all = (BitSet) before.slots().clone();
    all.or(slots);
    group(id).byIndex.put(index, new ServedSlots(all, Math.max(epoch, before.epoch())));
  }
}
