package dev.flotilla.kv.move;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.ReplicatedState;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bounded step of a scan over all records of a set of slots, in key order. Steps are short,
 * because the same thread applies the log entries of the node's other groups.
 */
final class SlotScan {
  /** Starting to read a slot costs about as much as reading this many records. */
  private static final int RECORDS_PER_SEEK = 4;

  private final List<SlotRecord> records = new ArrayList<>();
  private long recordsLeft;
  private long bytesLeft;
  private byte @Nullable [] next;

  private SlotScan(int maxRecords, int maxBytes) {
    recordsLeft = maxRecords;
    bytesLeft = maxBytes;
  }

  /**
   * Reads records up to the limits, but always makes progress. {@code from} is the previous step's
   * {@link #next}, or empty for the first step.
   */
  static SlotScan of(
      ReplicatedState state, BitSet slots, ByteString from, int maxRecords, int maxBytes) {
    SlotScan scan = new SlotScan(maxRecords, maxBytes);
    // The key of a slot's revision counter is the slot's lowest key.
    byte[] resumeAt =
        from.size() < KeyCodec.PREFIX_BYTES ? KeyCodec.slotRevisionKey(0) : from.toByteArray();
    state.stagedWrites().scanSeries(() -> scan.read(state, slots, resumeAt));
    return scan;
  }

  private void read(ReplicatedState state, BitSet slots, byte[] resumeAt) {
    int first = KeyCodec.slotOf(resumeAt);
    for (int slot = slots.nextSetBit(first);
        slot >= 0 && next == null;
        slot = slots.nextSetBit(slot + 1)) {
      byte[] start = slot == first ? resumeAt : KeyCodec.slotRevisionKey(slot);
      if (recordsLeft <= 0) {
        next = start;
      } else {
        // The prefix is the slot number, so this scan ends with the slot.
        state.scanWithinPrefix(start, this::add);
        recordsLeft -= RECORDS_PER_SEEK;
      }
    }
  }

  private boolean add(byte[] key, byte[] value) {
    SlotRecord record = new SlotRecord(key, value);
    if (!records.isEmpty() && (recordsLeft <= 0 || record.bytes() > bytesLeft)) {
      next = key;
      return false;
    }
    records.add(record);
    recordsLeft--;
    bytesLeft -= record.bytes();
    return true;
  }

  List<SlotRecord> records() {
    return records;
  }

  /** Returns the key at which the next step begins, or an empty key if all slots have been read. */
  ByteString next() {
    return next == null ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(next);
  }
}
