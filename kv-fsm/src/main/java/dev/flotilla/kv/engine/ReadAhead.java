package dev.flotilla.kv.engine;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads records from the storage engine on behalf of the in-memory record cache in front of it.
 * Keys that are known in advance are prefetched with one multi-get, which is cheaper than separate
 * lookups. Not thread-safe.
 */
final class ReadAhead {
  /** The smallest number of keys for which a multi-get pays off. */
  static final int MIN_KEYS = 4;

  private final KvEngine engine;
  private Map<ByteBuffer, byte[]> fetched = Map.of();

  /**
   * The number of cache misses since the last prefetch. While there are few, the keys to prefetch
   * are not even computed.
   */
  private long misses;

  ReadAhead(KvEngine engine) {
    this.engine = engine;
  }

  /**
   * Prefetches the keys that would miss the cache.
   *
   * @param isMiss tests whether a key is not cached, so that the engine has its newest record
   */
  void prefetch(Supplier<List<byte[]>> keys, Predicate<byte[]> isMiss) {
    List<byte[]> candidates = misses < MIN_KEYS ? List.of() : keys.get();
    if (candidates.isEmpty()) {
      return;
    }
    misses = 0;
    List<byte[]> wanted = candidates.stream().filter(isMiss).toList();
    if (wanted.size() >= MIN_KEYS) {
      fetched = LinkedHashMap.newLinkedHashMap(wanted.size());
      engine.tryMultiGet(wanted, (key, value) -> fetched.put(ByteBuffer.wrap(key), value));
    }
  }

  byte @Nullable [] get(byte[] key) {
    misses++;
    byte[] value = fetched.isEmpty() ? null : fetched.remove(ByteBuffer.wrap(key));
    return value != null ? value : engine.get(key);
  }

  /** Drops the prefetched values. Must be called before any record changes. */
  void discard() {
    fetched = Map.of();
  }
}
