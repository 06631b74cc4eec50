package dev.flotilla.kv.engine;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The reads that miss a cache. Those that are announced go to the engine together, which costs less
 * than one after the other. Not thread-safe.
 */
final class ReadAhead {
  /** Fewer keys gain nothing from being read together. */
  static final int MIN_KEYS = 4;

  private final KvEngine engine;
  private Map<ByteBuffer, byte[]> fetched = Map.of();

  /** Since keys were last announced. While the cache has everything, no keys are asked for. */
  private long misses;

  ReadAhead(KvEngine engine) {
    this.engine = engine;
  }

  /**
   * @param isMiss whether the engine has the key's newest record, and the cache has none
   */
  void announce(Supplier<List<byte[]>> keys, Predicate<byte[]> isMiss) {
    List<byte[]> announced = misses < MIN_KEYS ? List.of() : keys.get();
    if (announced.isEmpty()) {
      return;
    }
    misses = 0;
    List<byte[]> wanted = announced.stream().filter(isMiss).toList();
    if (wanted.size() >= MIN_KEYS) {
      fetched = LinkedHashMap.newLinkedHashMap(wanted.size());
      engine.getSome(wanted, (key, value) -> fetched.put(ByteBuffer.wrap(key), value));
    }
  }

  byte @Nullable [] get(byte[] key) {
    misses++;
    byte[] value = fetched.isEmpty() ? null : fetched.remove(ByteBuffer.wrap(key));
    return value != null ? value : engine.get(key);
  }

  /** Call before any record changes. */
  void discard() {
    fetched = Map.of();
  }
}
