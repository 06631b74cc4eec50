package dev.flotilla.kv.engine;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Arrays;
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
  private final Map<Key, byte[]> records = new LinkedHashMap<>();
  private long bytes;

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
    records.put(new Key(key), value);
    bytes += sizeOf(key, value);
    maxPrefix = Math.max(maxPrefix, CacheRecord.prefix(key));
    return true;
  }

  byte @Nullable [] get(byte[] key) {
    return records.isEmpty() ? null : records.get(new Key(key));
  }

  /** Removes a record, and returns whether it was present. */
  boolean remove(byte[] key) {
    byte[] value = records.isEmpty() ? null : records.remove(new Key(key));
    if (value != null) {
      bytes -= sizeOf(key, value);
    }
    return value != null;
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
    maxPrefix = NO_PREFIX;
  }

  private static long sizeOf(byte[] key, byte[] value) {
    return (long) ENTRY_BYTES + key.length + value.length;
  }

  /**
   * A byte array as a map key. {@code ByteBuffer} is not used because it hashes byte by byte, and
   * every read and write does a lookup.
   */
  private record Key(byte[] array) {
    private static final Hasher64 XXH3 = Hashing.xxh3_64();

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key key && Arrays.equals(array, key.array);
    }

    @Override
    public int hashCode() {
      return XXH3.hashBytesToInt(array);
    }
  }
}
