package dev.flotilla.kv;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.Transfer;
import dev.flotilla.kv.move.Transfers;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.RecordValue;
import dev.flotilla.kv.state.StateDigest;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.slot.SlotRange;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;

/**
 * Makes the first state of a group from the slots of old ones. Keys keep their revisions, and
 * sessions are kept. No move is under way.
 *
 * @param origin the position of the state. Its index also becomes the revision of every slot, so it
 *     must be above every revision that the slots ever had
 * @param slots that the group owns
 * @param ttlShiftMillis added to the deadline of every key that had not expired
 * @param lastMoveId steps of this move and of earlier ones are answered as past; 0 for none
 */
public record KvRestore(
    AppliedPosition origin,
    long epoch,
    KvSettings settings,
    List<SlotRange> slots,
    long ttlShiftMillis,
    long lastMoveId) {

  /** Whether the old group has these slots and no others, so that its files can stay. */
  public boolean canReuse(KvCopy old) {
    BitSet wanted = new BitSet();
    slots.forEach(range -> wanted.set(range.from(), range.to()));
    return ttlShiftMillis == 0 && old.owned().equals(wanted) && old.isSettled();
  }

  /** Turns the state of an old group into the new one; see {@link #canReuse}. */
  public void reuse(KvEngine engine) {
    finish(new KvState(engine, 0));
  }

  /**
   * Fills an empty engine.
   *
   * @param source where the records of a slot are; empty for a slot that starts without any
   * @param progress gets the bytes of the keys and values that were copied since its last call
   */
  public void build(KvEngine engine, IntFunction<Optional<KvCopy>> source, LongConsumer progress) {
    KvState state = new KvState(engine, 0);
    BulkWriter writer = new BulkWriter(engine);
    for (SlotRange range : slots) {
      for (int slot = range.from(); slot < range.to(); slot++) {
        Optional<KvCopy> found = source.apply(slot);
        if (found.isEmpty()) {
          continue;
        }
        KvCopy old = found.get();
        // Otherwise a key that a read found expired would return.
        state.advanceClock(old.clockMillis());
        long bytesBefore = state.keyBytes();
        old.scan(
            slot,
            slot + 1,
            (key, value) -> {
              copy(key, value, old.clockMillis(), state, writer);
              return true;
            });
        progress.accept(state.keyBytes() - bytesBefore);
      }
    }
    writer.finish();
    finish(state);
  }

  private void copy(
      byte[] key, byte[] stored, long oldClockMillis, KvState state, BulkWriter writer) {
    RecordKind kind = RecordKind.of(key);
    RecordValue value = kind.restore(stored, oldClockMillis, ttlShiftMillis);
    state.count(kind.countedKeys(), kind.countedBytes(key, value));
    kind.forEachIndexKey(key, value, writer::index);
    state.addToDigest(StateDigest.change(key, null, value.bytes()));
    writer.put(key, value.bytes());
  }

  private void finish(KvState state) {
    OwnedSlots table = OwnedSlots.of(epoch, settings, slots);
    table.forEachOwned(slot -> state.raiseRevision(slot, origin.index()));
    state.assign(table);
    state.setTransfers(new Transfers(Transfer.done(lastMoveId), Transfer.done(lastMoveId)));
    state.commit(origin);
  }
}
