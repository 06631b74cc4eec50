package dev.flotilla.kv.engine;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The top layer of the write-back cache, which holds new records that will probably be deleted
 * within milliseconds, such as the locks of a two-phase commit. No lower layer has their keys, so a
 * delete simply removes them here, and neither the record nor a tombstone is ever written. {@link
 * WriteBackEngine}, which combines the layers, must {@link #drain} the records into the lower
 * layers before it scans or persists those layers.
 */
final class ShortLivedRecords {
  /** Approximate overhead of an entry, here or in the layer that it is drained into. */
  private static final int ENTRY_BYTES = 128;

  private static final int NO_PREFIX = -1;

  private final long maxBytes;
  private final Map<HashedKey, byte[]> records = new LinkedHashMap<>();
  private long bytes;

  /** A bit for the length of each key, modulo 64. Locks have few lengths, so it saves lookups. */
  private long keyLengths;

  /** The highest two-byte key prefix added since the records were last cleared. */
  private int maxPrefix = NO_PREFIX;

  ShortLivedRecords(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds a record whose key is absent in all layers. Returns false if there is no room. */
  boolean offer(byte[] key, byte[] value) {
    if (bytes + sizeOf(key, value) > maxBytes) {
      return false;
    }
    records.put(new HashedKey(key), value);
    bytes += sizeOf(key, value);
    keyLengths |= 1L << key.length;
    maxPrefix = Math.max(maxPrefix, CacheRecord.prefix(key));
    return true;
  }

  byte @Nullable [] get(byte[] key) {
    return !mayHave(key) ? null : records.get(new HashedKey(key));
  }

  /** Removes a record, and returns whether it was present. */
  boolean remove(byte[] key) {
    byte[] value = !mayHave(key) ? null : records.remove(new HashedKey(key));
    if (value != null) {
      bytes -= sizeOf(key, value);
    }
    return value != null;
  }

  private boolean mayHave(byte[] key) {
    return !records.isEmpty() && (keyLengths & (1L << key.length)) != 0;
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  /** Returns false only if all records sort before the key. */
  boolean mayHaveKeysFrom(byte[] key) {
    return CacheRecord.prefix(key) <= maxPrefix;
  }

  void drain(BiConsumer<byte[], byte[]> sink) {
    records.forEach((key, value) -> sink.accept(key.array(), value));
    clear();
  }

  void clear() {
    records.clear();
    bytes = 0;
    keyLengths = 0;
    maxPrefix = NO_PREFIX;
  }

  private static long sizeOf(byte[] key, byte[] value) {
    return (long) ENTRY_BYTES + key.length + value.length;
  }
}
