package dev.flotilla.client;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A bounded read-through cache in which an eviction wins against a read that is under way. */
final class LocalCache<T> {
  private sealed interface Entry<T> {}

  /** Stands in while a value is read. Placeholders are compared by identity. */
  private static final class Placeholder<T> implements Entry<T> {}

  private record Loaded<T>(Optional<T> value, long readNanos, Optional<Duration> timeToLive)
      implements Entry<T> {
    boolean hasExpired(long nowNanos) {
      return timeToLive.isPresent()
          && timeToLive.get().compareTo(Duration.ofNanos(nowNanos - readNanos)) <= 0;
    }
  }

  private final ConcurrentMap<String, Entry<T>> entries;
  private final LongSupplier nanoTime;

  LocalCache(int maxEntries, LongSupplier nanoTime) {
    if (maxEntries < 1) {
      throw new IllegalArgumentException("a cache has 1 entry or more: " + maxEntries);
    }
    this.entries =
        Caffeine.newBuilder()
            .maximumSize(maxEntries)
            .executor(Runnable::run)
            .<String, Entry<T>>build()
            .asMap();
    this.nanoTime = nanoTime;
  }

  Optional<T> get(
      String key, Supplier<Optional<StoredValue>> read, Function<StoredValue, T> decode) {
    long nowNanos = nanoTime.getAsLong();
    if (entries.get(key) instanceof Loaded<T> loaded && !loaded.hasExpired(nowNanos)) {
      return loaded.value();
    }
    // Readers share a placeholder, or those of a hot key would keep displacing each other's.
    Entry<T> placeholder =
        entries.compute(key, (same, old) -> old instanceof Placeholder ? old : new Placeholder<>());
    Optional<StoredValue> stored = read.get();
    Optional<T> value = stored.map(decode);
    entries.replace(
        key, placeholder, new Loaded<>(value, nowNanos, stored.flatMap(StoredValue::timeToLive)));
    return value;
  }

  void evict(String key) {
    entries.remove(key);
  }

  void clear() {
    entries.clear();
  }
}
