package dev.flotilla.kv.quota;

import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.size.KeyBytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The bytes and keys under one quota in one group, by one measure. A new tally walks the existing
 * keys in their order, and follows only the writes to keys that the walk has passed.
 */
final class Tally {
  final QuotaMeasure measure;

  /** The first key that the walk has not passed; null once the walk has ended. */
  byte @Nullable [] uncounted;

  // The sums over the owned slots.
  long bytes;
  long keys;

  Tally(QuotaMeasure measure, byte @Nullable [] uncounted) {
    this.measure = measure;
    this.uncounted = uncounted;
  }

  boolean isComplete() {
    return uncounted == null;
  }

  /** Whether the walk has passed the record with this key, which must lie under the quota. */
  boolean hasPassed(byte[] key) {
    byte[] next = uncounted;
    return next == null
        || Arrays.compareUnsigned(key, KeyCodec.HEAD_BYTES, key.length, next, 0, next.length) < 0;
  }

  boolean includes(DataRecord record) {
    return measure != QuotaMeasure.QUOTA_MEASURE_VOLATILE || record.ownExpiryMillis() != 0;
  }

  int keysOf(@Nullable DataRecord record) {
    return record != null && includes(record) ? 1 : 0;
  }

  long bytesOf(byte[] key, @Nullable DataRecord record) {
    if (record == null || !includes(record)) {
      return 0;
    }
    boolean isLegacy = measure == QuotaMeasure.QUOTA_MEASURE_LEGACY && record.isTyped();
    return KeyCodec.userKeyBytes(key)
        + (isLegacy ? KeyBytes.ofCollectionLegacy(record.value()) : record.contentBytes());
  }
}
