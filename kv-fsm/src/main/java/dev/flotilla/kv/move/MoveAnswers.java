package dev.flotilla.kv.move;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the responses, and parses the slot lists, of a move's commands and queries. */
final class MoveAnswers {
  private MoveAnswers() {}

  static MoveResult.Builder of(MoveStatus status) {
    return MoveResult.newBuilder().setStatus(status);
  }

  static MoveResult.Builder ok() {
    return of(MoveStatus.MOVE_STATUS_OK);
  }

  static MoveResult.Builder outdatedStep() {
    return of(MoveStatus.MOVE_STATUS_PAST).setMessage("the group is past this step of the move");
  }

  static MoveResult.Builder refused(String reason) {
    return of(MoveStatus.MOVE_STATUS_REFUSED).setMessage(reason);
  }

  static MoveResult.Builder busyWith(MoveState move) {
    return refused("move " + move.id() + " has not ended");
  }

  static MoveResult.Builder badSlots() {
    return refused("a slot is out of range");
  }

  /** Converts a list of slots to a set, or returns null if a slot is out of range. */
  static @Nullable BitSet slots(List<Integer> list) {
    BitSet slots = new BitSet();
    for (int slot : list) {
      if (slot < 0 || slot >= Slots.COUNT) {
        return null;
      }
      slots.set(slot);
    }
    return slots;
  }
}
