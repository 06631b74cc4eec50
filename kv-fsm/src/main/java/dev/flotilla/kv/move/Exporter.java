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
 * Produces the pages of records that a move (slot migration) copies to the target group while
 * writes continue. The exporter scans the slots once, and resends every record that changes behind
 * its cursor. The changed keys are tracked in memory. A second scan for newer revisions would miss
 * some changes, because client sessions have no revision and an expiry assigns none.
 *
 * <p>The exporter exists only in the memory of the replica that serves the export, and affects no
 * command's result.
 */
final class Exporter {
  /**
   * The memory limit for tracking changed keys. Above half of the limit, resending changes takes
   * priority over the scan.
   */
  static final long MAX_TRACKED_BYTES = 32 << 20;

  /** The approximate memory overhead of tracking one changed key. */
  private static final int ENTRY_BYTES = 128;

  /** The minimum size charged per record, since even a small record costs the target time. */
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

  /** The sum of the hashes of the current records behind the cursor, which the target verifies. */
  private long digest;

  private Page lastPage = Page.getDefaultInstance();

  Exporter(long moveId, BitSet slots) {
    this.moveId = moveId;
    this.slots = slots;
  }

  long moveId() {
    return moveId;
  }

  /**
   * Tracks a changed record if it is in an exported slot and has already been scanned. {@code
   * digestChange} is the record's new hash minus its old one.
   */
  void onReplaced(SlotRecord record, long digestChange) {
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

  /** Returns whether the export has been abandoned because too many keys changed. */
  boolean isOverrun() {
    return overrun;
  }

  /** Returns the page that {@link #advance} produced last, or initially one with number 0. */
  Page page() {
    return lastPage;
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
    lastPage =
        Page.newBuilder()
            .setNumber(lastPage.getNumber() + 1)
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

  /** Returns whether the pages produced so far contain the complete current state of the slots. */
  boolean isCaughtUp() {
    return scanned && changed.isEmpty();
  }

  long digest() {
    return digest;
  }
}
