package dev.flotilla.kv.move;

import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Entries of the expiry index that came due while a move held their slot. Sweeping them would
 * change records under the move's digest, and leaving them would block the entries behind them. So
 * they wait here, and return to the index when the move has ended.
 *
 * <p>Nothing updates a waiting entry. It is dropped on its return if its record has changed.
 */
public final class DeferredExpiry {
  /** Entries that return per log entry. */
  private static final int STEP = 256;

  private final MovableState state;

  /** The slots that have entries. */
  private final BitSet slots = new BitSet();

  DeferredExpiry(MovableState state) {
    this.state = state;
  }

  /** Call after loading the state. */
  void load() {
    slots.clear();
    if (!state.transfers().any()) {
      return;
    }
    for (int from = 0; from < Slots.COUNT; from = slots.length()) {
      List<ExpiryIndex.Due> first = read(from, Slots.COUNT, 1);
      if (first.isEmpty()) {
        return;
      }
      slots.set(KeyCodec.slotOf(first.getFirst().recordKey()));
    }
  }

  public void defer(ExpiryIndex.Due due, ExpiryIndex expiry) {
    expiry.remove(due.atMillis(), due.recordKey());
    byte[] atMillis = new byte[Long.BYTES];
    RecordKeys.putLong(atMillis, 0, due.atMillis());
    state.staged().put(KeyCodec.deferred(due.recordKey()), atMillis);
    slots.set(KeyCodec.slotOf(due.recordKey()));
  }

  /** Whether the slot may have an expired record that the expiry index does not name. */
  public boolean has(int slot) {
    return slots.get(slot);
  }

  /** Whether {@link #resume} has work. */
  public boolean canResume() {
    return nextFreeSlot() >= 0;
  }

  /** Returns some entries of slots that no move holds to the index. */
  public void resume(ExpiryIndex expiry) {
    int left = STEP;
    for (int slot = nextFreeSlot(); slot >= 0 && left > 0; slot = nextFreeSlot()) {
      List<ExpiryIndex.Due> entries = read(slot, slot + 1, left + 1);
      if (entries.size() <= left) {
        slots.clear(slot);
      }
      for (ExpiryIndex.Due due : entries.subList(0, Math.min(left, entries.size()))) {
        byte[] key = due.recordKey();
        state.staged().delete(KeyCodec.deferred(key));
        if (new SlotRecord(key, state.get(key)).indexedAtMillis() == due.atMillis()) {
          expiry.add(due.atMillis(), key);
        }
      }
      left -= entries.size();
    }
  }

  private int nextFreeSlot() {
    int slot = slots.nextSetBit(0);
    while (slot >= 0 && state.transfers().holds(slot)) {
      slot = slots.nextSetBit(slot + 1);
    }
    return slot;
  }

  /** The first entries of the slots {@code [from, to)}. */
  public List<ExpiryIndex.Due> read(int from, int to, int limit) {
    List<ExpiryIndex.Due> entries = new ArrayList<>();
    state.scanArea(
        KeyCodec.deferred(KeyCodec.slot(from)),
        (key, value) -> {
          byte[] recordKey = KeyCodec.recordOf(key);
          return KeyCodec.slotOf(recordKey) < to
              && entries.add(new ExpiryIndex.Due(RecordKeys.getLong(value, 0), recordKey))
              && entries.size() < limit;
        });
    return entries;
  }
}
