package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.expiry.TimeAhead;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.FlushTable;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.record.Tombstone;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of one pin. A range lock was held when the pin was taken, so no transaction had
 * locked one of its keys, and no slot was being handed over.
 */
final class PinnedKeys {
  /** The limits on the work of one read, which delays the group's other requests. */
  private static final int MAX_RECORDS = 512;

  private static final int MAX_PARTS = 2_048;
  private static final int MAX_READ_BYTES = 4 << 20;
  private static final int MAX_PAGE_BYTES = 768 << 10;

  /** Starting to read a slot costs about as much as reading this many records. */
  private static final int RECORDS_PER_SEEK = 4;

  /** A page leaves out a larger value. */
  private static final int MAX_VALUE_BYTES = 64 << 10;

  final KvEngine.Snapshot snapshot;
  final ByteString prefix;

  /** The time of the range lock, by which expiry is judged. */
  final long atMillis;

  private final KvEngine engine;
  private final KeyInterval range;
  private final BitSet served = new BitSet();
  private final Map<Integer, Tombstone> tombstones = new HashMap<>();

  PinnedKeys(
      KvEngine.Snapshot snapshot,
      ByteString prefix,
      long atMillis,
      KvState state,
      KvEngine engine) {
    this.snapshot = snapshot;
    this.prefix = prefix;
    this.atMillis = atMillis;
    this.engine = engine;
    this.range = KeyInterval.ofPrefix(prefix);
    IntStream.range(0, Slots.COUNT).filter(state::serves).forEach(served::set);
    FlushTable flushes = state.locks().flushes();
    flushes.unsweptSlots().stream().forEach(slot -> tombstones.put(slot, flushes.tombstone(slot)));
  }

  /** Answers a read while the group's time is so far ahead of the wall clock. */
  QueryResult read(ReadPin read, long aheadMillis) {
    QueryResult.Builder result = QueryResult.newBuilder().setStatus(Status.STATUS_OK);
    // A page starts at a record's key, because that also has the slot.
    byte[] from =
        read.getKind() == ReadPin.Kind.KIND_KEY || read.getKey().size() < KeyCodec.PREFIX_BYTES
            ? KeyCodec.dataKey(0, prefix)
            : read.getKey().toByteArray();
    ByteString name =
        read.getKind() == ReadPin.Kind.KIND_KEY ? read.getKey() : KeyCodec.userKey(from);
    if (!name.startsWith(prefix) || read.getSlot() < 0 || read.getPartsCount() > MAX_PARTS) {
      return result.setStatus(Status.STATUS_INVALID).setMessage("the read is out of range").build();
    }
    switch (read.getKind()) {
      case KIND_KEYS_IN_ORDER -> new Page(read, aheadMillis, result).listInOrder(name);
      case KIND_KEYS_BY_SLOT ->
          new Page(read, aheadMillis, result).listBySlot(KeyCodec.slotOf(from), name);
      case KIND_KEY ->
          result.setEvaluated(readKey(name, read.getPartsList()).setAheadMillis(aheadMillis));
      case KIND_REVISIONS -> result.setEvaluated(highestRevision(read.getSlot()));
      case KIND_UNSPECIFIED, UNRECOGNIZED -> result.setStatus(Status.STATUS_INVALID);
    }
    return result.build();
  }

  /** Returns the record, or null if it has expired, was flushed, or is not this group's. */
  private @Nullable DataRecord visible(byte[] key, byte @Nullable [] stored) {
    int slot = KeyCodec.slotOf(key);
    if (stored == null || !served.get(slot)) {
      return null;
    }
    DataRecord record = DataRecord.parse(key, stored, snapshot::get);
    return record.isLive(atMillis)
            && !tombstones.getOrDefault(slot, Tombstone.NONE).covers(key, record)
        ? record
        : null;
  }

  private CommandResult.Builder readKey(ByteString name, List<Long> parts) {
    CommandResult.Builder result = CommandResult.newBuilder();
    byte[] key = KeyCodec.dataKey(name);
    DataRecord record = visible(key, snapshot.get(key));
    if (record == null) {
      return result.setStatus(Status.STATUS_NOT_FOUND);
    }
    long bytes = record.valueBytes();
    for (long number : parts) {
      byte[] part =
          record.parts() == null
              ? null
              : snapshot.get(KeyCodec.part(KeyCodec.slotOf(key), record.parts(), number));
      ByteString content = part == null ? ByteString.EMPTY : PartRecord.parse(part).content();
      bytes += content.size() + TxnLimits.PART_OVERHEAD_BYTES;
      if (bytes > TxnLimits.MAX_BYTES) {
        return CommandResult.newBuilder().setStatus(Status.STATUS_VALUE_TOO_LARGE);
      }
      result.addPartsBuilder().setNumber(number).setContent(content);
    }
    return result
        .setStatus(Status.STATUS_OK)
        .setType(record.type())
        .setValue(record.value())
        .setRevision(record.revision())
        .setExpiresAtMillis(record.expiresAtMillis());
  }

  private CommandResult.Builder highestRevision(int from) {
    long highest = 0;
    int slot = served.nextSetBit(from);
    for (int i = 0; i < MAX_RECORDS && slot >= 0; i++, slot = served.nextSetBit(slot + 1)) {
      byte[] stored = snapshot.get(KeyCodec.slotRevisionKey(slot));
      if (stored != null) {
        // A flush raises the revision before that is stored, by at most one for each database.
        int flushes = tombstones.containsKey(slot) ? Databases.COUNT : 0;
        highest = Math.max(highest, RecordFormat.slotRevision(stored) + flushes);
      }
    }
    return CommandResult.newBuilder()
        .setStatus(Status.STATUS_OK)
        .setRevision(highest)
        .setNumber(slot < 0 ? Slots.COUNT : slot);
  }

  private final class Page {
    private final QueryResult.Builder result;
    private final long aheadMillis;
    private int recordsLeft = MAX_RECORDS;
    private long readBytesLeft = MAX_READ_BYTES;
    private long bytesLeft;

    Page(ReadPin read, long aheadMillis, QueryResult.Builder result) {
      this.aheadMillis = aheadMillis;
      this.result = result;
      this.bytesLeft = Math.clamp(read.getMaxBytes(), 1, MAX_PAGE_BYTES);
    }

    void listInOrder(ByteString from) {
      List<byte[]> keys = new ArrayList<>();
      long[] nameBytes = {0};
      ByteString end = range.end();
      snapshot.scan(
          KeyCodec.orderedIndexKey(from),
          end == null
              ? Objects.requireNonNull(RecordKeys.endOfPrefix(KeyCodec.ORDERED_INDEX))
              : KeyCodec.orderedIndexKey(end),
          (indexKey, _) -> {
            // The last name is one more than the page can take, so the page ends with a cursor.
            boolean isLast = keys.size() == MAX_RECORDS || nameBytes[0] >= bytesLeft;
            keys.add(KeyCodec.dataKey(KeyCodec.userKeyOfIndexKey(indexKey)));
            nameBytes[0] += KeyCodec.userKeyBytes(keys.getLast());
            return !isLast;
          });
      for (int i = 0; i < keys.size() && add(keys.get(i), snapshot.get(keys.get(i))); i++) {
        if (i == 0) {
          // The snapshot shares most of its blocks with the engine's present state.
          int fitting =
              (int) Math.min(keys.size(), MAX_READ_BYTES / (MAX_READ_BYTES - readBytesLeft + 1));
          var _ = engine.prefetch(() -> keys.subList(0, fitting));
        }
      }
    }

    void listBySlot(int first, ByteString from) {
      ByteString end = range.end();
      for (int slot = served.nextSetBit(first);
          slot >= 0 && result.getNextKey().isEmpty();
          slot = served.nextSetBit(slot + 1)) {
        byte[] start = KeyCodec.dataKey(slot, slot == first ? from : prefix);
        if (!endsBefore(start)) {
          snapshot.scan(
              start,
              end == null ? KeyCodec.afterData(slot) : KeyCodec.dataKey(slot, end),
              this::add);
          recordsLeft -= RECORDS_PER_SEEK;
        }
      }
    }

    /** Ends the page before a record if it is full. */
    private boolean endsBefore(byte[] key) {
      boolean isFull = recordsLeft <= 0 || readBytesLeft <= 0 || bytesLeft <= 0;
      if (isFull) {
        result.setNextKey(ByteString.copyFrom(key));
      }
      return isFull;
    }

    /** Adds a key, or returns false if the page is full. */
    private boolean add(byte[] key, byte @Nullable [] stored) {
      if (endsBefore(key)) {
        return false;
      }
      ByteString name = KeyCodec.userKey(key);
      recordsLeft--;
      readBytesLeft -= stored == null ? 0 : stored.length;
      bytesLeft -= name.size();
      DataRecord record = visible(key, stored);
      if (record != null) {
        // A root is of use only with the difference by which its fields' times are translated.
        boolean withValue =
            record.valueBytes() <= MAX_VALUE_BYTES && (aheadMillis == 0 || !record.isCollection());
        bytesLeft -= withValue ? record.valueBytes() : 0;
        result.addKeys(
            KeyListing.describe(name, record, withValue)
                .setExpiresAtMillis(TimeAhead.toWallClock(record.expiresAtMillis(), aheadMillis)));
      }
      return true;
    }
  }
}
