package dev.flotilla.kv.record;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.proto.operation.TxnLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The parts of typed keys. Dropping all parts of a key writes one record, however many they are.
 * The expiry sweep then deletes some of them with each log entry.
 */
public final class PartStore {
  /** The parts that the sweep deletes per log entry, of all keys together. */
  private static final int SWEEP_PARTS = 256;

  /** The sweep must read a part to take it out of the digest. */
  private static final int SWEEP_BYTES = 4 << 20;

  private final ReplicatedState state;
  private final RecordStore records;
  private int partsLeft;
  private long bytesLeft;

  PartStore(ReplicatedState state, RecordStore records) {
    this.state = state;
    this.records = records;
  }

  /** Null if there is no such part. */
  public @Nullable ByteString get(int slot, PartsId id, long number) {
    PartRecord part = stored(KeyCodec.part(slot, id, number));
    return part == null ? null : part.content();
  }

  private @Nullable PartRecord stored(byte[] key) {
    byte[] bytes = state.get(key);
    return bytes == null ? null : PartRecord.parse(bytes);
  }

  /**
   * @param edits were found valid for the parts as they are now
   */
  public void edit(int slot, PartsId id, List<PartEdit> edits) {
    for (PartEdit edit : edits) {
      byte[] key = KeyCodec.part(slot, id, edit.getNumber());
      PartRecord before = stored(key);
      ByteString after = PartEdits.apply(edit, before == null ? null : before.content());
      if (before != null || after != null) {
        records.replace(key, before, after == null ? null : PartRecord.of(after));
      }
    }
  }

  /** The parts from a number on: at least one if there is any, and about a step's worth at most. */
  public List<StoredPart> scan(int slot, PartsId id, long from, int limit) {
    List<StoredPart> found = new ArrayList<>();
    long[] bytes = {0};
    state.scanArea(
        KeyCodec.part(slot, id, from),
        after(slot, id),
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

  private static byte[] after(int slot, PartsId id) {
    return KeyCodec.part(slot, new PartsId(id.revision(), id.ordinal() + 1), 0);
  }

  /**
   * Moves a staged part over the one with its number; an empty part deletes that. Returns the size
   * of both.
   */
  public int move(int slot, PartsId staged, PartsId target, StoredPart part) {
    PartRecord record = PartRecord.of(part.getContent());
    byte[] key = KeyCodec.part(slot, target, part.getNumber());
    PartRecord before = stored(key);
    records.replace(KeyCodec.part(slot, staged, part.getNumber()), record, null);
    records.replace(key, before, part.getContent().isEmpty() ? null : record);
    return record.valueBytes() + (before == null ? 0 : before.valueBytes());
  }

  /** Leaves these parts to the sweep. */
  public void drop(int slot, PartsId id) {
    records.replace(KeyCodec.garbage(slot, id), null, dueNow(0));
  }

  private GarbageRecord dueNow(long nextPart) {
    return new GarbageRecord(Math.max(1, state.clockMillis()), nextPart);
  }

  /** Call before the sweep of each log entry. */
  public void beginSweep() {
    partsLeft = SWEEP_PARTS;
    bytesLeft = SWEEP_BYTES;
  }

  /**
   * Deletes as many parts as this log entry still may. The rest goes behind all else that is due,
   * so that a large collection delays no expiry.
   */
  void sweep(byte[] garbageKey) {
    if (isSpent()) {
      return;
    }
    GarbageRecord garbage = GarbageRecord.parse(Objects.requireNonNull(state.get(garbageKey)));
    int slot = KeyCodec.slotOf(garbageKey);
    PartsId id = KeyCodec.partsIdOf(garbageKey);
    List<SlotRecord> found = new ArrayList<>();
    @Nullable GarbageRecord[] rest = {null};
    state.scanArea(
        KeyCodec.part(slot, id, garbage.nextPart()),
        after(slot, id),
        (key, value) -> {
          if (isSpent()) {
            rest[0] = dueNow(KeyCodec.partNumberOf(key));
            return false;
          }
          partsLeft--;
          bytesLeft -= value.length;
          return found.add(new SlotRecord(key, value));
        });
    for (SlotRecord part : found) {
      records.replace(part.key(), PartRecord.parse(Objects.requireNonNull(part.value())), null);
    }
    records.replace(garbageKey, garbage, rest[0]);
  }

  private boolean isSpent() {
    return partsLeft <= 0 || bytesLeft <= 0;
  }
}
