package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.operation.QuotaRules;
import dev.flotilla.range.KeyInterval;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One quota in one group. */
final class CountedQuota {
  // The stored flags.
  private static final int EVICTS = 1;
  private static final int ONLY_VOLATILE = 2;
  private static final int EXACT_SIZES = 4;
  private static final int RECOUNTS = 8;
  private static final int OVERFULL = 16;

  /** Names it in this group's records. Another quota may get it once this one is removed. */
  final int id;

  final ByteString prefix;
  final byte[] prefixBytes;

  /** Only the prefix and the flags are set. */
  QuotaRule rule = QuotaRule.getDefaultInstance();

  /** On the replicated clock. */
  long fullUntilMillis;

  /** One for each measure that the rule needs. */
  final List<Tally> tallies = new ArrayList<>();

  long evictedKeys;
  long refusedWrites;

  // The state of the search for victims is not replicated.

  /** Where the search for victims goes on. */
  ByteString searchFrom;

  /** How many searches in a row have found no victim. */
  int failedSearches;

  /** How many names the searches have passed since the last victim or the last failure. */
  long namesWithoutVictim;

  CountedQuota(int id, ByteString prefix) {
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

  @Nullable Tally tally(QuotaMeasure measure) {
    for (Tally tally : tallies) {
      if (tally.measure == measure) {
        return tally;
      }
    }
    return null;
  }

  Tally enforced() {
    return Objects.requireNonNull(tally(QuotaRules.enforcedMeasure(rule)));
  }

  Tally evictable() {
    return Objects.requireNonNull(tally(QuotaRules.evictableMeasure(rule)));
  }

  boolean mayEvict(DataRecord record) {
    return rule.getEvicts() && evictable().includes(record);
  }

  /** Whether a count that decides on refusals or evictions is still incomplete. */
  boolean isCounting() {
    return !enforced().isComplete() || !evictable().isComplete();
  }

  /** The end of its keys in the ordered index. */
  byte @Nullable [] indexEnd() {
    ByteString end = KeyInterval.ofPrefix(prefix).end();
    return end == null ? RecordKeys.afterArea(KeyCodec.ORDERED) : KeyCodec.ordered(end);
  }

  /** Stores the counters. */
  void saveProgress(ReplicatedState state) {
    RecordWriter writer =
        new RecordWriter(16)
            .writeByte(RecordFormat.VERSION)
            .writeNumber(evictedKeys)
            .writeNumber(refusedWrites);
    // Release 0.5 expects the position of its one walk in the same record.
    Tally legacy = tally(QuotaMeasure.QUOTA_MEASURE_LEGACY);
    byte[] next = legacy == null ? null : legacy.uncounted;
    state
        .staged()
        .put(
            progressKey(),
            (next == null ? writer.writeByte(0) : writer.writeByte(1).writeBytes(next)).toArray());
  }

  /** Stores the position of a tally's walk. */
  void saveWalk(ReplicatedState state, Tally tally) {
    byte[] next = tally.uncounted;
    if (tally.measure == QuotaMeasure.QUOTA_MEASURE_LEGACY) {
      saveProgress(state);
    } else if (next == null) {
      state.staged().delete(walkKey(tally.measure));
    } else {
      RecordWriter writer = new RecordWriter(1 + next.length).writeByte(RecordFormat.VERSION);
      state.staged().put(walkKey(tally.measure), writer.writeBytes(next).toArray());
    }
  }

  /** Reads the counters and creates the tallies, still without sums. The flags must be set. */
  void loadProgress(ReplicatedState state) {
    RecordReader reader =
        new RecordReader(Objects.requireNonNull(state.get(progressKey())), RecordFormat.VERSION);
    evictedKeys = reader.readNumber();
    refusedWrites = reader.readNumber();
    for (QuotaMeasure measure : neededMeasures()) {
      byte[] next;
      if (measure == QuotaMeasure.QUOTA_MEASURE_LEGACY) {
        next = reader.readByte() == 0 ? null : reader.readRest();
      } else {
        byte[] walk = state.get(walkKey(measure));
        next = walk == null ? null : new RecordReader(walk, RecordFormat.VERSION).readRest();
      }
      tallies.add(new Tally(measure, next));
    }
  }

  byte[] progressKey() {
    return append(KeyCodec.QUOTA_PROGRESS, id);
  }

  private byte[] walkKey(QuotaMeasure measure) {
    return append(progressKey(), measure.getNumber());
  }

  private static byte[] append(byte[] head, int last) {
    byte[] key = Arrays.copyOf(head, head.length + 1);
    key[head.length] = (byte) last;
    return key;
  }
}
