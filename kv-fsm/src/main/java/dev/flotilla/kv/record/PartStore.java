package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.StoredPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores {@linkplain PartRecord parts}. Dropping all parts of a key writes a single {@link
 * GarbageRecord}, however many parts there are. The sweep that removes expired records with each
 * applied log entry then deletes a limited number of the parts at a time.
 */
public final class PartStore {
  /** The maximum number of parts that the sweep deletes per log entry, across all keys. */
  private static final int SWEEP_PARTS = 256;

  /** The sweep's byte limit per log entry. Deleting a part reads it, to update the digest. */
  private static final int SWEEP_BYTES = 4 << 20;

  /** The limit of a tick in {@link SweepMode#PACED}, which takes about two milliseconds. */
  private static final int PACED_BYTES = 128 << 10;

  /** The limit of a client's entry in that mode, which suffices for a small collection. */
  private static final int PACED_CLIENT_BYTES = 16 << 10;

  /** A new part counts as at least this large, because it may be a page that fills up later. */
  private static final int MIN_NEW_PART_BYTES = 2 << 10;

  private static final long UPLOAD_IDLE_MILLIS = 120_000;

  private final ReplicatedState state;
  private final RecordStore records;
  private int partsLeft;
  private long bytesLeft;
  private boolean hasChanged;
  private boolean isPacedClientEntry;
  private int newParts;

  PartStore(ReplicatedState state, RecordStore records) {
    this.state = state;
    this.records = records;
  }

  /** Returns a part's content, or null if the part does not exist. */
  public @Nullable ByteString get(int slot, PartsId id, long number) {
    PartRecord part = stored(KeyCodec.part(slot, id, number));
    return part == null ? null : part.content();
  }

  private @Nullable PartRecord stored(byte[] key) {
    byte[] bytes = state.get(key);
    return bytes == null ? null : PartRecord.parse(bytes);
  }

  /** Applies edits, which must have been validated against the current parts. */
  public void edit(int slot, PartsId id, List<PartEdit> edits) {
    hasChanged |= !edits.isEmpty();
    for (PartEdit edit : edits) {
      byte[] key = KeyCodec.part(slot, id, edit.getNumber());
      PartRecord before = stored(key);
      PartRecord after = PartEdits.apply(edit, before == null ? null : before.content());
      if (before != null || after != null) {
        records.replace(key, before, after);
      }
      if (isPacedClientEntry && before == null && after != null) {
        // Sweeping twice as much as is written keeps writers from outpacing the short ticks.
        newParts++;
        partsLeft += 2;
        bytesLeft += 2L * Math.max(after.valueBytes(), MIN_NEW_PART_BYTES);
      }
    }
  }

  /**
   * Returns up to {@code limit} parts, starting at the number {@code from}. Their total size is at
   * most 1 MiB, except that the first part is always returned.
   */
  public List<StoredPart> scan(int slot, PartsId id, long from, int limit) {
    List<StoredPart> found = new ArrayList<>();
    long[] bytes = {0};
    state.scanWithinPrefix(
        KeyCodec.part(slot, id, from),
        upperBound(slot, id),
        (key, value) -> {
          bytes[0] += value.length;
          if (!found.isEmpty() && bytes[0] > TxnLimits.LARGE_STEP_BYTES) {
            return false;
          }
          found.add(
              StoredPart.newBuilder()
                  .setNumber(KeyCodec.partNumberOf(key))
                  .setContent(PartRecord.parse(value).content())
                  .build());
          return found.size() < limit;
        });
    return found;
  }

  private static byte[] upperBound(int slot, PartsId id) {
    return KeyCodec.part(slot, new PartsId(id.revision(), id.ordinal() + 1), 0);
  }

  /**
   * Replaces a target part with the staged part of the same number. An empty staged part deletes
   * the target part. Returns the combined size of both parts.
   */
  public int move(int slot, PartsId staged, PartsId target, StoredPart part) {
    PartRecord record = PartRecord.of(part.getContent());
    byte[] key = KeyCodec.part(slot, target, part.getNumber());
    PartRecord before = stored(key);
    records.replace(KeyCodec.part(slot, staged, part.getNumber()), record, null);
    records.replace(key, before, part.getContent().isEmpty() ? null : record);
    return record.valueBytes() + (before == null ? 0 : before.valueBytes());
  }

  /**
   * Starts to collect parts that no key has yet. They are garbage that is not due yet, so the sweep
   * deletes them if the client disappears. Part 0 names their key, so that nobody can take them for
   * another. It is also the first part that the sweep deletes, and so shows that all are there.
   */
  public void beginUpload(int slot, PartsId id, ByteString key) {
    records.replace(KeyCodec.part(slot, id, 0), null, PartRecord.of(key));
    records.replace(KeyCodec.garbage(slot, id), null, uploadDeadline());
  }

  /** Postpones the deletion of an upload's parts. Returns false if the key has no such upload. */
  public boolean renewUpload(int slot, PartsId id, ByteString key) {
    byte[] garbageKey = KeyCodec.garbage(slot, id);
    byte[] garbage = state.get(garbageKey);
    if (garbage == null || !key.equals(get(slot, id, 0))) {
      return false;
    }
    records.replace(garbageKey, GarbageRecord.parse(garbage), uploadDeadline());
    return true;
  }

  /** Keeps an upload's parts for good. The caller must give them to the key. */
  public void finishUpload(int slot, PartsId id) {
    byte[] garbageKey = KeyCodec.garbage(slot, id);
    records.replace(
        garbageKey, GarbageRecord.parse(Objects.requireNonNull(state.get(garbageKey))), null);
    byte[] nameKey = KeyCodec.part(slot, id, 0);
    records.replace(nameKey, stored(nameKey), null);
  }

  private GarbageRecord uploadDeadline() {
    return new GarbageRecord(state.clockMillis() + UPLOAD_IDLE_MILLIS, 0);
  }

  /** Schedules the parts for deletion by the sweep. */
  public void drop(int slot, PartsId id) {
    records.replace(KeyCodec.garbage(slot, id), null, garbageDueNow(0));
  }

  private GarbageRecord garbageDueNow(long nextPart) {
    return new GarbageRecord(Math.max(1, state.clockMillis()), nextPart);
  }

  /** Resets the sweep's budget. Must be called before the sweep of each log entry. */
  public void beginSweep(SweepMode mode, boolean fromClients) {
    isPacedClientEntry = mode == SweepMode.PACED && fromClients;
    newParts = 0;
    partsLeft = SWEEP_PARTS;
    bytesLeft =
        mode != SweepMode.PACED ? SWEEP_BYTES : fromClients ? PACED_CLIENT_BYTES : PACED_BYTES;
  }

  /** Returns how many parts the current entry has created, if they oblige it to sweep. */
  public int newParts() {
    return newParts;
  }

  /** Returns whether this replica has written a part since it started. */
  public boolean hasChanged() {
    return hasChanged;
  }

  /**
   * Deletes as many parts as the current log entry's budget allows. The remainder is queued behind
   * all other expired records, so that a large collection does not delay their removal.
   */
  void sweep(byte[] garbageKey) {
    if (isBudgetExhausted()) {
      return;
    }
    GarbageRecord garbage = GarbageRecord.parse(Objects.requireNonNull(state.get(garbageKey)));
    int slot = KeyCodec.slotOf(garbageKey);
    PartsId id = KeyCodec.partsIdOf(garbageKey);
    List<SlotRecord> found = new ArrayList<>();
    @Nullable GarbageRecord[] remainder = {null};
    state.scanWithinPrefix(
        KeyCodec.part(slot, id, garbage.nextPart()),
        upperBound(slot, id),
        (key, value) -> {
          if (isBudgetExhausted()) {
            remainder[0] = garbageDueNow(KeyCodec.partNumberOf(key));
            return false;
          }
          partsLeft--;
          bytesLeft -= value.length;
          return found.add(new SlotRecord(key, value));
        });
    for (SlotRecord part : found) {
      records.replace(part.key(), PartRecord.parse(Objects.requireNonNull(part.value())), null);
    }
    records.replace(garbageKey, garbage, remainder[0]);
  }

  private boolean isBudgetExhausted() {
    return partsLeft <= 0 || bytesLeft <= 0;
  }
}
