package dev.flotilla.simulation.check;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Marks;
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
 * steps of moves (slot migrations). In a move, the source freezes the slots, the target seals its
 * completed copy, and the metadata group decides whether to commit or abort. Checks that at most
 * one group serves a slot, that only that decision ends a freeze or a seal, and that a slot's
 * revision and clock never decrease when it moves.
 */
public final class SlotOwnership {
  /**
   * The slots that a group serves from some log index on, and the version (epoch) of that
   * assignment. The set must not be modified.
   */
  record Served(BitSet slots, long epoch) {}

  private static final class Group {
    final NavigableMap<Long, Served> byIndex = new TreeMap<>();

    /** The slots that have ever migrated away from the group. */
    final BitSet former = new BitSet();

    // The ids of the newest moves that the group has taken part in, and of the newest that it has
    // finished.
    long outgoing;
    long incoming;
    long endedOutgoing;
    long endedIncoming;

    Served at(long index) {
      Map.Entry<Long, Served> entry = byIndex.floorEntry(index);
      return entry == null ? new Served(new BitSet(), 0) : entry.getValue();
    }
  }

  private final Marks marks;
  private final MetaChecker meta;
  private final Map<Integer, Group> groups = new TreeMap<>();
  private final Set<Long> frozen = new TreeSet<>();
  private final Set<Long> sealed = new TreeSet<>();
  private final Map<Integer, Long> revisions = new HashMap<>();

  /** The latest time, by the owning group's clock, at which a client accessed each slot. */
  private final Map<Integer, Long> usedAtMillis = new HashMap<>();

  private long activations;

  public SlotOwnership(Marks marks, MetaChecker meta) {
    this.marks = marks;
    this.meta = meta;
  }

  /** Returns the number of moves whose target has begun to serve the slots. */
  public long activations() {
    return activations;
  }

  /** Returns how often the slots served by any group have changed. */
  public int changes() {
    return groups.values().stream().mapToInt(group -> group.byIndex.size()).sum();
  }

  /**
   * Checks that a cached record belongs to the group that serves its slot, unless ownership changed
   * during the read.
   *
   * @param since the value of {@link #changes} when the read began
   */
  public void readFromCache(int group, int slot, int since) {
    if (changes() == since && !at(group, Long.MAX_VALUE).slots().get(slot)) {
      throw new Violation(
          "a cache has only keys that their group serves", "g%d, slot %d".formatted(group, slot));
    }
  }

  Served at(int group, long index) {
    return group(group).at(index);
  }

  private Group group(int id) {
    return groups.computeIfAbsent(id, _ -> new Group());
  }

  void assigned(int group, long index, AssignSlots assign) {
    BitSet slots = new BitSet();
    assign.getRangesList().forEach(range -> slots.set(range.getFrom(), range.getTo()));
    if (group(group).byIndex.isEmpty()) {
      serve(group, index, slots, assign.getEpoch());
    }
  }

  /** Checks that a group has executed a request if and only if it serves the slot. */
  void answered(int group, long index, int slot, Status status) {
    boolean refused = status == Status.STATUS_WRONG_SHARD || status == Status.STATUS_SLOT_MOVING;
    marks.hitIf(status == Status.STATUS_SLOT_MOVING, Mark.SLOT_MOVING_ANSWERED);
    if (refused == at(group, index).slots().get(slot)) {
      throw new Violation(
          "a group serves its own slots and no others",
          "g%d at %d answers %s for slot %d".formatted(group, index, status, slot));
    }
  }

  void used(int slot, long groupMillis) {
    usedAtMillis.merge(slot, groupMillis, Math::max);
  }

  void written(int group, int slot, long revision) {
    Long before = revisions.put(slot, revision);
    if (before != null && revision <= before) {
      throw new Violation(
          "a slot's revision never goes back",
          "g%d: slot %d from %d to %d".formatted(group, slot, before, revision));
    }
  }

  /** Checks a step of a move that a group has applied. */
  void stepped(int id, long index, MoveCommand step, MoveResult result) {
    Group group = group(id);
    long moveId = step.getMoveId();
    Move move = meta.move(moveId);
    String what = "g%d at %d: %s of move %d".formatted(id, index, step.getStepCase(), moveId);
    if (move == null) {
      throw new Violation("steps belong to a move in meta", what);
    }
    boolean isSource = id == move.getSource();
    boolean older = moveId < (isSource ? group.outgoing : group.incoming);
    marks.hitIf(result.getStatus() == MoveStatus.MOVE_STATUS_EARLY, Mark.SEAL_WAITED_FOR_TIME);
    if (result.getMessage().contains("differs")) {
      throw new Violation("a sealed copy equals its source", what);
    }
    if (result.getStatus() != MoveStatus.MOVE_STATUS_OK || step.hasTrim()) {
      marks.hitIf(older, Mark.STEP_OF_OLDER_MOVE_IGNORED);
      return;
    }
    if (older || moveId <= (isSource ? group.endedOutgoing : group.endedIncoming)) {
      throw new Violation("steps of a past move have no effect", what);
    }
    MovePhase needed =
        switch (step.getStepCase()) {
          case ACTIVATE, RELEASE -> MovePhase.MOVE_PHASE_COMMITTED;
          case ABORT -> MovePhase.MOVE_PHASE_ABORTED;
          default -> move.getPhase();
        };
    if (move.getPhase() != needed) {
      throw new Violation("only the decision ends a move", what + ", which is " + move.getPhase());
    }
    BitSet slots = new BitSet();
    move.getSlotsList().forEach(slots::set);
    if (isSource) {
      group.outgoing = moveId;
      atSource(id, index, step, slots);
    } else {
      group.incoming = moveId;
      atTarget(id, index, step, slots, result.getClockMillis());
    }
  }

  private void atSource(int id, long index, MoveCommand step, BitSet slots) {
    Group group = group(id);
    Served now = group.at(index);
    if (step.hasFreeze()) {
      frozen.add(step.getMoveId());
      BitSet rest = (BitSet) now.slots().clone();
      rest.andNot(slots);
      group.byIndex.put(index, new Served(rest, now.epoch()));
      return;
    }
    group.endedOutgoing = step.getMoveId();
    if (step.hasRelease()) {
      group.former.or(slots);
      serve(id, index, new BitSet(), step.getRelease().getEpoch());
    } else if (frozen.contains(step.getMoveId())) {
      marks.hit(Mark.FROZEN_MOVE_ABORTED);
      serve(id, index, slots, now.epoch());
    }
  }

  private void atTarget(int id, long index, MoveCommand step, BitSet slots, long groupMillis) {
    if (step.hasImportPage()) {
      if (step.getImportPage().getPage().hasSeal()) {
        sealed.add(step.getMoveId());
      }
      return;
    }
    Group group = group(id);
    group.endedIncoming = step.getMoveId();
    if (step.hasAbort()) {
      marks.hitIf(sealed.contains(step.getMoveId()), Mark.SEALED_MOVE_ABORTED);
      return;
    }
    activations++;
    marks.hitIf(group.former.intersects(slots), Mark.SLOT_MOVED_BACK);
    serve(id, index, slots, step.getActivate().getEpoch());
    usedAtMillis.forEach((slot, millis) -> {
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
      if (other != id && group.at(Long.MAX_VALUE).slots().intersects(slots)) {
        throw new Violation(
            "one group at most serves a slot", "g%d at %d, and g%d".formatted(id, index, other));
      }
    });
    Served before = at(id, index);
    BitSet all = (BitSet) before.slots().clone();
    all.or(slots);
    group(id).byIndex.put(index, new Served(all, Math.max(epoch, before.epoch())));
  }
}
