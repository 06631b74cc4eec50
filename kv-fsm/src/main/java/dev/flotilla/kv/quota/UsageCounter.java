package dev.flotilla.kv.quota;

import dev.flotilla.common.size.KeyBytes;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes and keys under one storage quota in one group. The measure selects what is
 * counted: exact sizes, exact sizes of volatile keys (keys with a TTL), or release 0.5's legacy
 * sizes, which omit the entries of Redis streams that have consumer groups. A new counter scans the
 * existing keys in order, and meanwhile tracks only writes to keys that the scan has passed.
 */
final class UsageCounter {
  final QuotaMeasure measure;

  /** The first key that the initial scan has not counted yet, or null once the scan is complete. */
  byte @Nullable [] scanCursor;

  // The totals over the slots that the group owns.
  long bytes;
  long keys;

  UsageCounter(QuotaMeasure measure, byte @Nullable [] scanCursor) {
    this.measure = measure;
    this.scanCursor = scanCursor;
  }

  boolean isComplete() {
    return scanCursor == null;
  }

  /** Returns whether the initial scan has passed a record key that the quota covers. */
  boolean hasScanned(byte[] key) {
    byte[] next = scanCursor;
    return next == null
        || Arrays.compareUnsigned(key, KeyCodec.PREFIX_BYTES, key.length, next, 0, next.length) < 0;
  }

  boolean includes(DataRecord record) {
    return measure != QuotaMeasure.QUOTA_MEASURE_VOLATILE || record.keyExpiryMillis() != 0;
  }

  int keysOf(@Nullable DataRecord record) {
    return record != null && includes(record) ? 1 : 0;
  }

  long bytesOf(byte[] key, @Nullable DataRecord record) {
    if (record == null || !includes(record)) {
      return 0;
    }
    boolean isLegacy = measure == QuotaMeasure.QUOTA_MEASURE_LEGACY && record.isCollection();
    return KeyCodec.userKeyBytes(key)
        + (isLegacy ? KeyBytes.ofCollectionLegacy(record.value()) : record.contentBytes());
  }
}
