package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.FolderSum;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.kv.v1.SizedKey;
import dev.flotilla.proto.kv.v1.Status;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Executes one {@link SizeStep} of a storage usage scan, which sums key sizes by key prefix (a
 * "folder" on the wire) and finds the largest keys. Records are read slot by slot in storage order,
 * because reading them in name order would cost one lookup per key. Each step is short, because the
 * group applies no log entries while it runs.
 */
final class KeySizes {
  private static final int MAX_RECORDS = 1_024;

  /** Seeking to a slot costs about as much as reading this many records. */
  private static final int RECORDS_PER_SEEK = 8;

  private static final int MAX_READ_BYTES = 1 << 20;
  private static final int MAX_PREFIX_SUMS_BYTES = 64 << 10;

  /** The approximate size of a prefix's entry in the response, excluding its name. */
  private static final int PREFIX_SUM_OVERHEAD_BYTES = 16;

  private static final int MAX_LARGEST_KEYS = 100;

  private final KvEngine engine;
  private final KvState state;
  private final SizeStep step;
  private final long nowMillis;
  private final SizeSums.Builder sums = SizeSums.newBuilder();
  private final Map<ByteString, FolderSum.Builder> prefixSums = new LinkedHashMap<>();
  private final Queue<SizedKey> largest =
      new PriorityQueue<>(Comparator.comparingLong(SizedKey::getBytes));

  /** The size that a key must exceed to be among the largest. */
  private long largerThan;

  private int records;
  private long readBytes;
  private int prefixSumsBytes;

  KeySizes(KvEngine engine, KvState state, SizeStep step, long nowMillis) {
    this.engine = engine;
    this.state = state;
    this.step = step;
    this.nowMillis = nowMillis;
    this.largerThan = step.getLargerThan();
  }

  QueryResult run() {
    QueryResult.Builder result = QueryExecutor.result(state, Status.STATUS_OK, nowMillis);
    if (!isValid()) {
      return result.setStatus(Status.STATUS_INVALID).setMessage("not a step of sizes").build();
    }
    if (!state.serves(step.getSlots(0))) {
      return result.setStatus(state.notServedStatus(step.getSlots(0))).build();
    }
    engine.scanSeries(this::readSlots);
    prefixSums.forEach((name, sum) -> sums.addFolders(sum.setName(name)));
    return result.setSizes(sums.addAllLargest(largest)).build();
  }

  private boolean isValid() {
    return step.getSlotsCount() > 0
        && step.getSlotsList().stream().allMatch(slot -> slot >= 0 && slot < Slots.COUNT)
        && step.getPrefixBytes() >= 0
        && Integer.compareUnsigned(step.getLargest(), MAX_LARGEST_KEYS) <= 0;
  }

  private void readSlots() {
    ByteString from = step.getResumeKey().isEmpty() ? step.getFrom() : step.getResumeKey();
    for (int slot : step.getSlotsList()) {
      if (isFull() || !state.serves(slot)) {
        return;
      }
      byte[] end = KeyCodec.dataKey(slot, step.getTo());
      if (step.getTo().isEmpty()) {
        // The storage key ends here with the byte that marks a data record, so incrementing that
        // byte covers all of the slot's keys.
        end[end.length - 1]++;
      }
      if (step.getTo().isEmpty() || RangeOrder.BYTES.compare(from, step.getTo()) < 0) {
        engine.scan(KeyCodec.dataKey(slot, from), end, this::visit);
      }
      if (!sums.getResumeKey().isEmpty()) {
        return;
      }
      sums.setSlotsDone(sums.getSlotsDone() + 1);
      records += RECORDS_PER_SEEK;
      from = step.getFrom();
    }
  }

  private boolean isFull() {
    return records >= MAX_RECORDS
        || readBytes >= MAX_READ_BYTES
        || prefixSumsBytes >= MAX_PREFIX_SUMS_BYTES;
  }

  private boolean visit(byte[] recordKey, byte[] value) {
    ByteString key = KeyCodec.userKey(recordKey);
    if (isFull()) {
      sums.setResumeKey(key);
      return false;
    }
    records++;
    readBytes += recordKey.length + value.length;
    DataRecord record = DataRecord.parse(value);
    if (record.isLive(nowMillis) && !state.locks().flushes().isFlushed(recordKey, record)) {
      count(key, record);
    }
    return true;
  }

  private void count(ByteString key, DataRecord record) {
    long bytes = key.size() + record.contentBytes();
    FolderSum.Builder prefixSum = prefixSums.computeIfAbsent(prefixOf(key), this::newPrefixSum);
    prefixSum.setKeys(prefixSum.getKeys() + 1).setBytes(prefixSum.getBytes() + bytes);
    if (record.keyExpiryMillis() != 0) {
      prefixSum.setKeysWithTtl(prefixSum.getKeysWithTtl() + 1);
    }
    if (bytes > largerThan && step.getLargest() > 0) {
      largest.add(SizedKey.newBuilder().setKey(key).setType(record.type()).setBytes(bytes).build());
      if (largest.size() > step.getLargest()) {
        largest.remove();
      }
      largerThan = largest.size() < step.getLargest() ? largerThan : largest.element().getBytes();
    }
  }

  private FolderSum.Builder newPrefixSum(ByteString name) {
    prefixSumsBytes += PREFIX_SUM_OVERHEAD_BYTES + name.size();
    return FolderSum.newBuilder();
  }

  /**
   * Returns the name under which the key is summed: up to {@code depth} path segments that follow
   * the scan's common prefix, whose length is {@code prefixBytes}.
   */
  private ByteString prefixOf(ByteString key) {
    int start = Math.min(step.getPrefixBytes(), key.size());
    int end = start;
    for (int at = start, found = 0; at < key.size() && found < step.getDepth(); at++) {
      if (key.byteAt(at) == '/' || key.byteAt(at) == ':') {
        found++;
        end = at + 1;
      }
    }
    return key.substring(start, end);
  }
}
