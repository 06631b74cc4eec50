package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.range.KeyInterval;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** One quota in one group. */
final class CountedQuota {
  /** Names it in this group's records. Another quota may get it once this one is removed. */
  final int id;

  final ByteString prefix;
  final byte[] prefixBytes;

  boolean evicts;

  /** On the replicated clock. */
  long fullUntilMillis;

  /** The first key that the walk has not passed; null once it has ended. */
  byte @Nullable [] uncounted;

  long evictedKeys;
  long refusedWrites;

  // The sums over the owned slots.
  long bytes;
  long keys;

  // These two are not replicated.

  /** Where the search for victims goes on. */
  ByteString searchFrom;

  /** How many searches in a row have found no victim. */
  int failedSearches;

  CountedQuota(int id, ByteString prefix) {
    this.id = id;
    this.prefix = prefix;
    prefixBytes = prefix.toByteArray();
    uncounted = prefixBytes;
    searchFrom = prefix;
  }

  /** Whether the count includes the record with this key, which must lie under the prefix. */
  boolean counts(byte[] key) {
    byte[] next = uncounted;
    return next == null
        || Arrays.compareUnsigned(key, KeyCodec.HEAD_BYTES, key.length, next, 0, next.length) < 0;
  }

  /** The end of its keys in the ordered index. */
  byte @Nullable [] indexEnd() {
    ByteString end = KeyInterval.ofPrefix(prefix).end();
    return end == null ? RecordKeys.afterArea(KeyCodec.ORDERED) : KeyCodec.ordered(end);
  }

  byte[] encodeProgress() {
    RecordWriter writer =
        new RecordWriter(16)
            .writeByte(RecordFormat.VERSION)
            .writeNumber(evictedKeys)
            .writeNumber(refusedWrites);
    return (uncounted == null ? writer.writeByte(0) : writer.writeByte(1).writeBytes(uncounted))
        .toArray();
  }

  void decodeProgress(byte[] record) {
    RecordReader reader = new RecordReader(record, RecordFormat.VERSION);
    evictedKeys = reader.readNumber();
    refusedWrites = reader.readNumber();
    uncounted = reader.readByte() == 0 ? null : reader.readRest();
  }
}
