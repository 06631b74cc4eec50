package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaRules;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaRule;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A group's state for one storage quota: the rule, the eviction progress, and a {@link
 * UsageCounter} for each measure that the quota needs.
 */
final class QuotaState {
  // The stored bits for the flags of QuotaRule. RECOUNTS means that exact sizes are being counted
  // while the legacy count is still enforced. OVERFULL means that usage has reached 1.5 times the
  // limit.
  private static final int EVICTS = 1;
  private static final int ONLY_VOLATILE = 2;
  private static final int EXACT_SIZES = 4;
  private static final int RECOUNTS = 8;
  private static final int OVERFULL = 16;

  /** The quota's id in this group's records. The id may be reused after the quota is removed. */
  final int id;

  final ByteString prefix;
  final byte[] prefixBytes;

  /** The quota's rule, in which only the prefix and the flags are set. */
  QuotaRule rule = QuotaRule.getDefaultInstance();

  /** The time on the group's clock until which the quota rejects writes as full. */
  long fullUntilMillis;

  /** The usage counters, one for each measure that the rule needs. */
  final List<UsageCounter> counters = new ArrayList<>();

  long evictedKeys;
  long refusedWrites;

  // The remaining fields belong to the search for eviction victims, and are not replicated.

  /** The key at which the next search starts. */
  ByteString searchFrom;

  /** The number of consecutive searches that found no victim. */
  int failedSearches;

  /** The number of keys scanned since the last victim or the last failed search. */
  long keysWithoutVictim;

  QuotaState(int id, ByteString prefix) {
    this.id = id;
    this.prefix = prefix;
    prefixBytes = prefix.toByteArray();

    searchFrom = prefix;
  }

  static int flagsOf(QuotaRule rule) {
    return (rule.getEvicts() ? EVICTS : 0)
        | (rule.getOnlyVolatile() ? ONLY_VOLATILE : 0)
        | (rule.getExactSizes() ? EXACT_SIZES : 0)
        | (rule.getRecounts() ? RECOUNTS : 0)
        | (rule.getOverfull() ? OVERFULL : 0);
  }

  void setFlags(int flags) {
    rule =
        QuotaRule.newBuilder()
            .setPrefix(prefix)
            .setEvicts((flags & EVICTS) != 0)
            .setOnlyVolatile((flags & ONLY_VOLATILE) != 0)
            .setExactSizes((flags & EXACT_SIZES) != 0)
            .setRecounts((flags & RECOUNTS) != 0)
            .setOverfull((flags & OVERFULL) != 0)
            .build();
  }

  Set<QuotaMeasure> neededMeasures() {
    Set<QuotaMeasure> needed =
        EnumSet.of(QuotaRules.enforcedMeasure(rule), QuotaRules.evictableMeasure(rule));
    if (rule.getRecounts()) {
      needed.add(QuotaMeasure.QUOTA_MEASURE_EXACT);
    }
    return needed;
  }

  @Nullable UsageCounter counter(QuotaMeasure measure) {
    for (UsageCounter counter : counters) {
      if (counter.measure == measure) {
        return counter;
      }
    }
    return null;
  }

  /** Returns the counter to which the quota's limit applies. */
  UsageCounter enforcedCounter() {
    return Objects.requireNonNull(counter(QuotaRules.enforcedMeasure(rule)));
  }

  /** Returns the counter of the keys that may be evicted: all keys, or only the volatile ones. */
  UsageCounter evictableCounter() {
    return Objects.requireNonNull(counter(QuotaRules.evictableMeasure(rule)));
  }

  boolean mayEvict(DataRecord record) {
    return rule.getEvicts() && evictableCounter().includes(record);
  }

  /** Returns whether a counter that decides rejections or evictions is still initializing. */
  boolean isInitializingCounters() {
    return !enforcedCounter().isComplete() || !evictableCounter().isComplete();
  }

  /** Returns the exclusive upper bound of the quota's keys in the ordered index. */
  byte @Nullable [] indexEnd() {
    ByteString end = KeyInterval.ofPrefix(prefix).end();
    return end == null
        ? RecordKeys.endOfPrefix(KeyCodec.ORDERED_INDEX)
        : KeyCodec.orderedIndexKey(end);
  }

  /** Stores the numbers of evicted keys and rejected writes. */
  void saveStatistics(ReplicatedState state) {
    RecordWriter writer =
        new RecordWriter(16)
            .writeByte(RecordFormat.VERSION)
            .writeNumber(evictedKeys)
            .writeNumber(refusedWrites);
    // Release 0.5 expects the scan position of its only counter in this record.
    UsageCounter legacy = counter(QuotaMeasure.QUOTA_MEASURE_LEGACY);
    byte[] next = legacy == null ? null : legacy.scanCursor;
    state
        .stagedWrites()
        .put(
            statisticsKey(),
            (next == null ? writer.writeByte(0) : writer.writeByte(1).writeBytes(next)).toArray());
  }

  /** Stores the position of a counter's initial scan. */
  void saveScanPosition(ReplicatedState state, UsageCounter counter) {
    byte[] next = counter.scanCursor;
    if (counter.measure == QuotaMeasure.QUOTA_MEASURE_LEGACY) {
      saveStatistics(state);
    } else if (next == null) {
      state.stagedWrites().delete(scanPositionKey(counter.measure));
    } else {
      RecordWriter writer = new RecordWriter(1 + next.length).writeByte(RecordFormat.VERSION);
      state.stagedWrites().put(scanPositionKey(counter.measure), writer.writeBytes(next).toArray());
    }
  }

  /** Loads the statistics, and creates the usage counters at 0. The flags must already be set. */
  void loadStatistics(ReplicatedState state) {
    RecordReader reader =
        new RecordReader(Objects.requireNonNull(state.get(statisticsKey())), RecordFormat.VERSION);
    evictedKeys = reader.readNumber();
    refusedWrites = reader.readNumber();
    for (QuotaMeasure measure : neededMeasures()) {
      byte[] next;
      if (measure == QuotaMeasure.QUOTA_MEASURE_LEGACY) {
        next = reader.readByte() == 0 ? null : reader.readRest();
      } else {
        byte[] scanRecord = state.get(scanPositionKey(measure));
        next =
            scanRecord == null
                ? null
                : new RecordReader(scanRecord, RecordFormat.VERSION).readRest();
      }
      counters.add(new UsageCounter(measure, next));
    }
  }

  byte[] statisticsKey() {
    return append(KeyCodec.QUOTA_PROGRESS, id);
  }

  private byte[] scanPositionKey(QuotaMeasure measure) {
    return append(statisticsKey(), measure.getNumber());
  }

  private static byte[] append(byte[] head, int last) {
    byte[] key = Arrays.copyOf(head, head.length + 1);
    key[head.length] = (byte) last;
    return key;
  }
}
