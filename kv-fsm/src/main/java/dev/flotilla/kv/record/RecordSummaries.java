package dev.flotilla.kv.record;

import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.state.RecordHash;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An index that stores a <i>summary</i> of each large user record: its metadata and hash, without
 * the value. A delete, an expiry or an overwrite can then subtract the record from the state digest
 * without reading it.
 *
 * <p>A summary may be missing, and no result depends on one. The index therefore needs no feature
 * level, and is not part of the digest. Releases before 0.5 ignore the index, and may change
 * records without updating it. Each commit therefore stores the digest for which the summaries are
 * valid. A replica that loads a state with a different digest starts a new <i>generation</i> of
 * summaries, and ignores those of earlier generations.
 */
public final class RecordSummaries {
  /**
   * The minimum size of a summarized value. A smaller value costs little more to read than its
   * summary. This minimum also excludes the B+tree roots of Redis hashes, which must be read anyway
   * for their {@link FieldExpiry} header.
   */
  private static final int MIN_VALUE_BYTES = FieldExpiry.ROOT_LIMIT_BYTES;

  private final ReplicatedState state;

  /** The slots that have been checked for summaries, which saves most reads a lookup. */
  private final BitSet searchedSlots = new BitSet();

  private final BitSet slotsWithSummaries = new BitSet();

  /** The current generation, or 0 until the first summary is written. */
  private long generation;

  public RecordSummaries(ReplicatedState state) {
    this.state = state;
  }

  /** Determines the current generation. Must be called after loading the state. */
  public void load() {
    searchedSlots.clear();
    slotsWithSummaries.clear();
    generation = 0;
    byte[] digestRecord = state.get(KeyCodec.SUMMARIES_DIGEST);
    if (digestRecord != null) {
      RecordReader reader = new RecordReader(digestRecord, RecordFormat.VERSION);
      generation = reader.readNumber() + (reader.readFixedLong() == state.digest() ? 0 : 1);
    }
  }

  /** Stores the digest for which the summaries are valid. Call in each commit, once it is final. */
  public void saveDigest() {
    if (generation != 0) {
      state
          .stagedWrites()
          .put(KeyCodec.SUMMARIES_DIGEST, newWriter().writeFixedLong(state.digest()).toArray());
    }
  }

  /** Returns the record with a lazily loaded value, or null if it has no valid summary. */
  @Nullable DataRecord find(byte[] key) {
    byte[] summary =
        mayHaveSummaries(KeyCodec.slotOf(key)) ? state.get(KeyCodec.summary(key)) : null;
    if (summary == null) {
      return null;
    }
    RecordReader reader = new RecordReader(summary, RecordFormat.VERSION);
    if (reader.readNumber() != generation) {
      return null;
    }
    RecordHash hash = new RecordHash(reader.readFixedLong(), reader.readInt());
    return DataRecord.parse(reader.readRest(), new LazyRecord(hash, () -> state.get(key)));
  }

  /** Returns those of the given record keys that have no summary. */
  public List<byte[]> withoutSummary(List<byte[]> keys) {
    return generation == 0 ? keys : keys.stream().filter(key -> find(key) == null).toList();
  }

  private boolean mayHaveSummaries(int slot) {
    if (generation != 0 && !searchedSlots.get(slot)) {
      searchedSlots.set(slot);
      state.scanWithinPrefix(
          KeyCodec.summary(KeyCodec.slotRevisionKey(slot)),
          KeyCodec.summary(KeyCodec.slotRevisionKey(slot + 1)),
          (_, _) -> {
            slotsWithSummaries.set(slot);
            return false;
          });
    }
    return slotsWithSummaries.get(slot);
  }

  /** Updates the index when a record is replaced. Null stands for an absent record. */
  void replace(byte[] key, @Nullable RecordValue before, @Nullable RecordValue after) {
    if (isLarge(before)) {
      state.stagedWrites().delete(KeyCodec.summary(key));
    }
    add(key, after, state.stagedWrites()::put);
  }

  /** Passes the record's summary to the sink, if the record is large enough to have one. */
  public void add(byte[] key, @Nullable RecordValue value, BiConsumer<byte[], byte[]> sink) {
    if (value instanceof DataRecord record && isLarge(record)) {
      generation = Math.max(1, generation);
      slotsWithSummaries.set(KeyCodec.slotOf(key));
      sink.accept(KeyCodec.summary(key), encode(record));
    }
  }

  private static boolean isLarge(@Nullable RecordValue value) {
    return value instanceof DataRecord record && record.storedValueBytes() >= MIN_VALUE_BYTES;
  }

  private byte[] encode(DataRecord record) {
    RecordHash hash = record.hash();
    return newWriter()
        .writeFixedLong(hash.hash())
        .writeNumber(hash.bytes())
        .writeBytes(Arrays.copyOf(record.loadedBytes(), record.valueOffset()))
        .toArray();
  }

  private RecordWriter newWriter() {
    return new RecordWriter(48).writeByte(RecordFormat.VERSION).writeNumber(generation);
  }

  /** Returns the number of summaries that differ from their records. Slow. */
  public long countMismatches() {
    List<byte[]> keys = new ArrayList<>();
    state.scanWithinPrefix(
        KeyCodec.summary(KeyCodec.slotRevisionKey(0)),
        KeyCodec.summary(KeyCodec.slotRevisionKey(Slots.COUNT)),
        (key, _) -> keys.add(KeyCodec.recordOfSummary(key)));
    return keys.stream().filter(this::isMismatch).count();
  }

  private boolean isMismatch(byte[] key) {
    DataRecord summary = find(key);
    byte[] stored = state.get(key);
    return summary != null
        && (stored == null || !Arrays.equals(encode(summary), encode(DataRecord.parse(stored))));
  }
}
