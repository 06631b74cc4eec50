package dev.flotilla.kv.move;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Page;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Turns slots that are being written into pages. It scans them once, and sends again every record
 * that changes behind its cursor. Revisions could not find these changes: sessions have none, and
 * the expiry sweep uses none.
 *
 * <p>It lives in the memory of the replica that was asked, and affects no result.
 */
final class Exporter {
  /** Limit of the memory for changed keys. Above half of it, pages take changes first. */
  static final long MAX_TRACKED_BYTES = 32 << 20;

  /** Approximate memory of a changed key, without its bytes. */
  private static final int ENTRY_BYTES = 128;

  /** Limits the records of a page, since each costs the target time however small it is. */
  private static final int MIN_RECORD_BYTES = 128;

  private final long moveId;
  private final BitSet slots;

  /** The current size of each record that has changed since it was sent, oldest change first. */
  private final Map<ByteBuffer, Integer> changed = new LinkedHashMap<>();

  private long backlogBytes;
  private long trackedBytes;
  private boolean overrun;

  /** The first key that has not been scanned. */
  private byte[] cursor = new byte[0];

  private boolean scanned;

  /** Of the current records behind the cursor. */
  private long digest;

  private Page last = Page.getDefaultInstance();

  Exporter(long moveId, BitSet slots) {
    this.moveId = moveId;
    this.slots = slots;
  }

  long moveId() {
    return moveId;
  }

  /** Notes that a record of any slot has been replaced. */
  void replaced(SlotRecord record, long digestChange) {
    byte[] key = record.key();
    if (overrun
        || !slots.get(KeyCodec.slotOf(key))
        || (!scanned && Arrays.compareUnsigned(key, cursor) >= 0)) {
      return;
    }
    digest += digestChange;
    Integer before = changed.put(ByteBuffer.wrap(key), record.bytes());
    backlogBytes += record.bytes() - (before == null ? 0 : before);
    trackedBytes += before == null ? ENTRY_BYTES + key.length : 0;
    if (trackedBytes > MAX_TRACKED_BYTES) {
      overrun = true;
      changed.clear();
    }
  }

  /** Whether it has given up, because too many keys changed. */
  boolean isOverrun() {
    return overrun;
  }

  /** The page that {@link #advance} made last; its number is 0 before the first. */
  Page page() {
    return last;
  }

  void advance(ReplicatedState state, int maxBytes) {
    List<SlotRecord> records = new ArrayList<>();
    int maxRecords = Math.max(1, maxBytes / MIN_RECORD_BYTES);
    if (scanned || trackedBytes > MAX_TRACKED_BYTES / 2) {
      takeChanges(state, maxRecords, maxBytes, records);
    } else {
      SlotScan scan = SlotScan.of(state, slots, ByteString.copyFrom(cursor), maxRecords, maxBytes);
      records.addAll(scan.records());
      digest += records.stream().mapToLong(SlotRecord::digest).sum();
      cursor = scan.next().toByteArray();
      scanned = cursor.length == 0;
    }
    last =
        Page.newBuilder()
            .setNumber(last.getNumber() + 1)
            .setRecords(SlotRecord.encode(records))
            .setCount(records.size())
            .build();
  }

  private void takeChanges(
      ReplicatedState state, int maxRecords, int maxBytes, List<SlotRecord> records) {
    long bytes = 0;
    Iterator<Map.Entry<ByteBuffer, Integer>> changes = changed.entrySet().iterator();
    while (changes.hasNext() && records.size() < maxRecords) {
      Map.Entry<ByteBuffer, Integer> change = changes.next();
      bytes += change.getValue();
      if (bytes > maxBytes && !records.isEmpty()) {
        return;
      }
      byte[] key = change.getKey().array();
      records.add(new SlotRecord(key, state.get(key)));
      backlogBytes -= change.getValue();
      trackedBytes -= ENTRY_BYTES + key.length;
      changes.remove();
    }
  }

  boolean isScanned() {
    return scanned;
  }

  long backlogBytes() {
    return backlogBytes;
  }

  /** Whether the pages so far add up to the slots' current records. */
  boolean isCaughtUp() {
    return scanned && changed.isEmpty();
  }

  long digest() {
    return digest;
  }
}
