package dev.flotilla.kv.record;

import dev.flotilla.kv.state.RecordHash;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.expiry.FieldExpiry;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An index of the large records of users' keys, with all that they hold but the value. It lets a
 * delete, an expiry or an overwrite take a record out of the digest without reading it.
 *
 * <p>A record may lack its summary, and no result depends on one. So the index needs no level, and
 * is no part of the state hash. Releases before 0.5 ignore it, and may change the records behind
 * its back. Each commit therefore notes the digest for which the summaries hold. A replica that
 * finds another digest begins a new <i>generation</i>, and ignores the summaries of earlier ones.
 */
public final class Summaries {
  /**
   * A smaller value costs little more to read than its summary, and may have a {@link FieldExpiry},
   * which a summary lacks.
   */
  private static final int MIN_VALUE_BYTES = FieldExpiry.ROOT_LIMIT_BYTES;

  private final ReplicatedState state;

  /**
   * Spare most reads the search for a summary: the slots that were searched, and those with one.
   */
  private final BitSet searchedSlots = new BitSet();

  private final BitSet usedSlots = new BitSet();

  /** 0 until the first summary is written. */
  private long generation;

  public Summaries(ReplicatedState state) {
    this.state = state;
  }

  /** Call it after the state was loaded. */
  public void load() {
    searchedSlots.clear();
    usedSlots.clear();
    generation = 0;
    byte[] seal = state.get(KeyCodec.SUMMARIES_SEAL);
    if (seal != null) {
      RecordReader reader = new RecordReader(seal, RecordFormat.VERSION);
      generation = reader.readNumber() + (reader.readFixedLong() == state.digest() ? 0 : 1);
    }
  }

  /** Call it for each commit, once the digest is final. */
  public void seal() {
    if (generation != 0) {
      state.staged().put(KeyCodec.SUMMARIES_SEAL, begin().writeFixedLong(state.digest()).toArray());
    }
  }

  /** The record with this key, with its value unread; null if it has no summary. */
  @Nullable DataRecord find(byte[] key) {
    byte[] summary = mayHave(KeyCodec.slotOf(key)) ? state.get(KeyCodec.summary(key)) : null;
    if (summary == null) {
      return null;
    }
    RecordReader reader = new RecordReader(summary, RecordFormat.VERSION);
    if (reader.readNumber() != generation) {
      return null;
    }
    RecordHash hash = new RecordHash(reader.readFixedLong(), reader.readInt());
    return DataRecord.parse(reader.readRest(), new UnreadRecord(hash, () -> state.get(key)));
  }

  /** Those of the records' keys that have no summary. */
  public List<byte[]> without(List<byte[]> keys) {
    return generation == 0 ? keys : keys.stream().filter(key -> find(key) == null).toList();
  }

  private boolean mayHave(int slot) {
    if (generation != 0 && !searchedSlots.get(slot)) {
      searchedSlots.set(slot);
      state.scanArea(
          KeyCodec.summary(KeyCodec.slot(slot)),
          KeyCodec.summary(KeyCodec.slot(slot + 1)),
          (_, _) -> {
            usedSlots.set(slot);
            return false;
          });
    }
    return usedSlots.get(slot);
  }

  /** Follows a record of any kind that is replaced; null = absent. */
  void replace(byte[] key, @Nullable RecordValue before, @Nullable RecordValue after) {
    if (isLarge(before)) {
      state.staged().delete(KeyCodec.summary(key));
    }
    add(key, after, state.staged()::put);
  }

  /** Gives the sink the key and the value of the record's summary, if it gets one. */
  public void add(byte[] key, @Nullable RecordValue value, BiConsumer<byte[], byte[]> sink) {
    if (value instanceof DataRecord record && isLarge(record)) {
      generation = Math.max(1, generation);
      usedSlots.set(KeyCodec.slotOf(key));
      sink.accept(KeyCodec.summary(key), encode(record));
    }
  }

  private static boolean isLarge(@Nullable RecordValue value) {
    return value instanceof DataRecord && value.valueBytes() >= MIN_VALUE_BYTES;
  }

  private byte[] encode(DataRecord record) {
    RecordHash hash = record.hash();
    return begin()
        .writeFixedLong(hash.hash())
        .writeNumber(hash.bytes())
        .writeBytes(Arrays.copyOf(record.start(), record.valueOffset()))
        .toArray();
  }

  private RecordWriter begin() {
    return new RecordWriter(48).writeByte(RecordFormat.VERSION).writeNumber(generation);
  }

  /** How many summaries differ from their records. Slow. */
  public long countWrong() {
    List<byte[]> keys = new ArrayList<>();
    state.scanArea(
        KeyCodec.summary(KeyCodec.slot(0)),
        KeyCodec.summary(KeyCodec.slot(Slots.COUNT)),
        (key, _) -> keys.add(KeyCodec.summarized(key)));
    return keys.stream().filter(this::isWrong).count();
  }

  private boolean isWrong(byte[] key) {
    DataRecord summary = find(key);
    byte[] stored = state.get(key);
    return summary != null
        && (stored == null || !Arrays.equals(encode(summary), encode(DataRecord.parse(stored))));
  }
}
