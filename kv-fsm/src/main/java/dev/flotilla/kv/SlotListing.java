package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lists one page of keys in storage order, slot by slot. This is a sequential read, whereas {@link
 * KeyListing} looks up each record separately. A slot is listed only by the group that serves it,
 * and only while no transaction's lock or write intent is about to change its keys.
 */
final class SlotListing {
  private static final int MAX_RECORDS = 512;

  /** Starting to read a slot costs about as much as reading this many records. */
  private static final int RECORDS_PER_SEEK = 4;

  private static final int MAX_PAGE_BYTES = 768 << 10;
  private static final int MAX_READ_BYTES = 4 << 20;

  private final KvEngine engine;
  private final KvState state;
  private final RecordStore records;
  private final Query query;
  private final long nowMillis;
  private final List<Integer> slots;
  private final KeyInterval range;
  private final QueryResult.Builder result;
  private ByteString resumeKey = ByteString.EMPTY;
  private int slotsDone;
  private int readRecords;
  private long readBytes;
  private long pageBytes;

  SlotListing(KvEngine engine, KvState state, RecordStore records, Query query, long nowMillis) {
    this.engine = engine;
    this.state = state;
    this.records = records;
    this.query = query;
    this.nowMillis = nowMillis;
    this.slots = query.getList().getSlots().getSlotsList();
    ByteString end = query.getList().getTo();
    this.range = new KeyInterval(query.getList().getFrom(), end.isEmpty() ? null : end);
    this.result = QueryExecutor.result(state, Status.STATUS_OK, nowMillis);
  }

  QueryResult run() {
    if (slots.isEmpty() || slots.stream().anyMatch(slot -> slot < 0 || slot >= Slots.COUNT)) {
      return result.setStatus(Status.STATUS_INVALID).setMessage("not a list of slots").build();
    }
    if (!state.serves(slots.getFirst())) {
      return result.setStatus(state.notServedStatus(slots.getFirst())).build();
    }
    Map<Integer, KeyLock> locks = locksBySlot();
    KeyLock lock = locks.get(slots.getFirst());
    if (lock != null) {
      return result
          // This status also means "retry shortly" for a locked key.
          .setStatus(Status.STATUS_SLOT_MOVING)
          .setLocked(KeyListing.describeBlockingLock(state, lock))
          .build();
    }
    engine.scanSeries(() -> readSlots(locks.keySet()));
    // The cursor is the number of completed slots, and the key at which the next slot resumes.
    ByteString done =
        ByteString.copyFrom(ByteBuffer.allocate(Short.BYTES).putShort(0, (short) slotsDone));
    return result.setNextKey(done.concat(resumeKey)).build();
  }

  /** Returns, by slot, a lock or intent in the key range that keeps the slot from being listed. */
  private Map<Integer, KeyLock> locksBySlot() {
    Map<Integer, KeyLock> locks = new LinkedHashMap<>();
    for (KeyLock lock : state.locks().locksFrom(range.start())) {
      if (!range.contains(lock.key())) {
        break;
      }
      if (QueryExecutor.mustWaitFor(lock, query, nowMillis)) {
        locks.putIfAbsent(lock.lock().getSlot(), lock);
      }
    }
    for (int slot : slots) {
      KeyLock intent = records.intents().findAnyLock(slot, range);
      if (intent != null) {
        locks.putIfAbsent(slot, intent);
        break;
      }
    }
    return locks;
  }

  private void readSlots(Set<Integer> locked) {
    // The user's permissions cover only the range, so ignore a resume key that lies before it.
    ByteString from =
        Collections.max(
            List.of(range.start(), query.getList().getSlots().getResumeKey()), RangeOrder.BYTES);
    ByteString end = range.end();
    for (int slot : slots) {
      if (isFull() || !state.serves(slot) || locked.contains(slot)) {
        return;
      }
      if (range.contains(from)) {
        engine.scan(
            KeyCodec.dataKey(slot, from),
            end == null ? KeyCodec.afterData(slot) : KeyCodec.dataKey(slot, end),
            this::visit);
      }
      if (!resumeKey.isEmpty()) {
        return;
      }
      slotsDone++;
      readRecords += RECORDS_PER_SEEK;
      from = range.start();
    }
  }

  private boolean isFull() {
    return readRecords >= MAX_RECORDS || readBytes >= MAX_READ_BYTES || pageBytes >= MAX_PAGE_BYTES;
  }

  private boolean visit(byte[] recordKey, byte[] value) {
    ByteString name = KeyCodec.userKey(recordKey);
    if (isFull()) {
      resumeKey = name;
      return false;
    }
    readRecords++;
    readBytes += recordKey.length + value.length;
    DataRecord record = DataRecord.parse(recordKey, value, engine::get);
    if (record.isLive(records.ranges().timeOf(name, nowMillis))
        && !records.flushes().isFlushed(recordKey, record)) {
      boolean withValue = KeyListing.showsValue(query.getList(), record);
      pageBytes += name.size() + (withValue ? record.valueBytes() : 0);
      result.addKeys(KeyListing.describe(name, record, withValue));
    }
    return true;
  }
}
