package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.ExternalSorter;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.PartRecord;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.record.RecordValue;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Bulk-loads the initial state of a cluster's groups from keys that arrive in any order. Records
 * and index entries go through an external sort, so each storage engine is written once, in key
 * order. A collection is loaded as a root record and its parts.
 */
public final class KvBulkLoad implements AutoCloseable {
  private final Function<String, ExternalSorter> sorters;
  private final IntUnaryOperator groupOfSlot;
  private final long revision;
  private final ExternalSorter records;

  /**
   * The last {@link PartsId} assigned in each slot, counted from 1. A running group uses its
   * revisions as ids, which start at the Unix time in microseconds, far above any id assigned here.
   */
  private final int[] partIds = new int[Slots.COUNT];

  private long bytes;

  /** {@code sorters} creates a sorter for a file name. Every key gets the given revision. */
  public KvBulkLoad(
      Function<String, ExternalSorter> sorters, IntUnaryOperator groupOfSlot, long revision) {
    this.sorters = sorters;
    this.groupOfSlot = groupOfSlot;
    this.revision = revision;
    records = sorters.apply("records");
  }

  /** Starts adding a key, which is discarded unless it is {@linkplain NewKey#finish finished}. */
  public NewKey begin(ByteString name) {
    return new NewKey(name);
  }

  /** Returns the size of all records so far, which is the total progress of {@link #build}. */
  public long bytes() {
    return bytes;
  }

  /**
   * Fills a group's empty engine. Groups must be built in ascending order, after all keys have been
   * added.
   *
   * @param restore supplies the group's slots, settings and initial log position
   * @param duplicates receives the name of each key that was replaced by a later key with the same
   *     name
   */
  public void build(
      int group,
      KvRestore restore,
      KvEngine engine,
      Consumer<ByteString> duplicates,
      LongConsumer progress) {
    // The 0 is the size of the change history, which a bulk load does not need.
    KvState state = new KvState(engine, 0);
    BulkWriter writer = new BulkWriter(engine);
    try (ExternalSorter index = sorters.apply("index")) {
      BiConsumer<byte[], byte[]> indexed = (key, value) -> index.add(group, key, value);
      Deduplicator unique =
          new Deduplicator(
              (key, value) -> {
                KvRestore.updateCountersAndIndexes(key, value, state, indexed);
                writer.put(key, value.bytes());
              },
              duplicates);
      records.drain(
          group,
          (key, value) -> {
            unique.add(key, RecordKind.of(key).parse(value));
            progress.accept((long) key.length + value.length);
          });
      unique.flush();
      index.drain(group, writer::put);
    }
    writer.finish();
    restore.finish(state);
  }

  /** Consumes a group's records like {@link #build}, but only reports the duplicates. */
  public void findDuplicates(int group, Consumer<ByteString> duplicates) {
    Deduplicator unique = new Deduplicator((_, _) -> {}, duplicates);
    records.drain(group, (key, value) -> unique.add(key, RecordKind.of(key).parse(value)));
  }

  @Override
  public void close() {
    records.close();
  }

  /** A key whose parts are being added. */
  public final class NewKey {
    private final ByteString name;
    private final int slot;
    private @Nullable PartsId parts;

    private NewKey(ByteString name) {
      this.name = name;
      this.slot = Slots.of(name);
    }

    public void addPart(long number, ByteString content) {
      if (parts == null) {
        parts = new PartsId(++partIds[slot], 0);
      }
      add(KeyCodec.part(slot, parts, number), PartRecord.of(content));
    }

    /**
     * Completes the key by adding its main record: a string, or the root of a collection. The
     * expiry time is 0 if the key never expires.
     */
    public void finish(ValueType type, ByteString value, long expiresAtMillis) {
      long expiry = Math.min(expiresAtMillis, TxnLimits.MAX_EXPIRES_AT_MILLIS);
      add(
          KeyCodec.dataKey(slot, name),
          DataRecord.of(revision, revision, revision, expiry, type, parts, value));
    }

    private void add(byte[] key, RecordValue value) {
      records.add(groupOfSlot.applyAsInt(slot), key, value.bytes());
      bytes += key.length + value.bytes().length;
    }
  }

  /**
   * Keeps only the last of the sorted records that share a key, and drops the parts that no
   * remaining key owns. A slot's keys sort before its parts, so the owners are known in time.
   */
  private static final class Deduplicator {
    private final BiConsumer<byte[], RecordValue> sink;
    private final Consumer<ByteString> duplicates;
    private final BitSet ownedParts = new BitSet();

    /** The previous record's key. The initial value is a placeholder that no loaded record has. */
    private byte[] key = KeyCodec.slotRevisionKey(0);

    private @Nullable RecordValue value;

    Deduplicator(BiConsumer<byte[], RecordValue> sink, Consumer<ByteString> duplicates) {
      this.sink = sink;
      this.duplicates = duplicates;
    }

    void add(byte[] nextKey, RecordValue nextValue) {
      if (!Arrays.equals(key, nextKey)) {
        flush();
      } else if (value instanceof DataRecord) {
        duplicates.accept(KeyCodec.userKey(key));
      }
      if (KeyCodec.slotOf(key) != KeyCodec.slotOf(nextKey)) {
        ownedParts.clear();
      }
      key = nextKey;
      value = nextValue;
    }

    void flush() {
      if (value instanceof DataRecord record) {
        if (record.parts() != null) {
          ownedParts.set((int) record.parts().revision());
        }
        sink.accept(key, record);
      } else if (value != null && ownedParts.get((int) KeyCodec.partsIdOf(key).revision())) {
        sink.accept(key, value);
      }
    }
  }
}
