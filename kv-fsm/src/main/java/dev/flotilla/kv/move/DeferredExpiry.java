package dev.flotilla.kv.move;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.ExpiryIndex;
import dev.flotilla.kv.state.RecordKeys;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Stores the entries of the expiry index that became due while their slot was in a move. A move
 * checks that both groups' copies are equal, so neither may expire records meanwhile. The index is
 * processed in order, and these entries would block all later ones. They are therefore set aside,
 * and reinserted after the move.
 *
 * <p>A deferred entry is never updated. It is dropped if its record's expiry has changed.
 */
public final class DeferredExpiry {
  /** The maximum number of entries reinserted per log entry. */
  private static final int MAX_ENTRIES_PER_STEP = 256;

  private final MovableState state;

  /** The slots that have deferred entries. */
  private final BitSet slots = new BitSet();

  DeferredExpiry(MovableState state) {
    this.state = state;
  }

  /** Finds the slots that have deferred entries. Must be called after loading the state. */
  void load() {
    slots.clear();
    if (!state.slotMigrations().hasEverMoved()) {
      return;
    }
    for (int from = 0; from < Slots.COUNT; from = slots.length()) {
      List<ExpiryIndex.DueEntry> first = read(from, Slots.COUNT, 1);
      if (first.isEmpty()) {
        return;
      }
      slots.set(KeyCodec.slotOf(first.getFirst().recordKey()));
    }
  }

  public void defer(ExpiryIndex.DueEntry due, ExpiryIndex expiry) {
    expiry.remove(due.atMillis(), due.recordKey());
    byte[] atMillis = new byte[Long.BYTES];
    RecordKeys.putLong(atMillis, 0, due.atMillis());
    state.stagedWrites().put(KeyCodec.deferredExpiryKey(due.recordKey()), atMillis);
    slots.set(KeyCodec.slotOf(due.recordKey()));
  }

  /** Returns whether the slot may have an expired record that is missing from the expiry index. */
  public boolean has(int slot) {
    return slots.get(slot);
  }

  /** Returns whether {@link #reinsert} has entries to reinsert. */
  public boolean hasEntriesToReinsert() {
    return nextSlotToReinsert() >= 0;
  }

  /** Reinserts a limited number of entries of slots that are no longer moving. */
  public void reinsert(ExpiryIndex expiry) {
    int remaining = MAX_ENTRIES_PER_STEP;
    for (int slot = nextSlotToReinsert(); slot >= 0 && remaining > 0; slot = nextSlotToReinsert()) {
      List<ExpiryIndex.DueEntry> entries = read(slot, slot + 1, remaining + 1);
      if (entries.size() <= remaining) {
        slots.clear(slot);
      }
      for (ExpiryIndex.DueEntry due : entries.subList(0, Math.min(remaining, entries.size()))) {
        byte[] key = due.recordKey();
        state.stagedWrites().delete(KeyCodec.deferredExpiryKey(key));
        if (new SlotRecord(key, state.get(key)).expiryIndexMillis() == due.atMillis()) {
          expiry.add(due.atMillis(), key);
        }
      }
      remaining -= entries.size();
    }
  }

  private int nextSlotToReinsert() {
    int slot = slots.nextSetBit(0);
    while (slot >= 0 && state.slotMigrations().isMoving(slot)) {
      slot = slots.nextSetBit(slot + 1);
    }
    return slot;
  }

  /** Returns up to {@code limit} deferred entries of the slots {@code [from, to)}. */
  public List<ExpiryIndex.DueEntry> read(int from, int to, int limit) {
    List<ExpiryIndex.DueEntry> entries = new ArrayList<>();
    // The key of a slot's revision counter is the slot's lowest key.
    state.scanWithinPrefix(
        KeyCodec.deferredExpiryKey(KeyCodec.slotRevisionKey(from)),
        (key, value) -> {
          byte[] recordKey = KeyCodec.recordOf(key);
          return KeyCodec.slotOf(recordKey) < to
              && entries.add(new ExpiryIndex.DueEntry(RecordKeys.getLong(value, 0), recordKey))
              && entries.size() < limit;
        });
    return entries;
  }
}
