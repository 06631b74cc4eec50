package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.AbstractValueAdaptingCache;
import org.springframework.core.serializer.support.SerializationDelegate;

/** One cache. Reads are linearizable, so no instance sees an entry that another has evicted. */
final class FlotillaCache extends AbstractValueAdaptingCache {
  private static final int DELETE_BATCH_SIZE = 500;
  private static final Executor BLOCKING = Thread::startVirtualThread;

  private final String name;
  private final String prefix;
  private final FlotillaClient client;
  private final Duration timeToLive;
  private final SerializationDelegate format;

  /** A monitor for each key whose value is being loaded, so that other threads wait for it. */
  private final Map<Object, Object> loading = new ConcurrentHashMap<>();

  FlotillaCache(
      String name, FlotillaClient client, Duration timeToLive, SerializationDelegate format) {
    super(true);
    this.name = name;
    this.prefix = "cache/" + URLEncoder.encode(name, StandardCharsets.UTF_8) + "/";
    this.client = client;
    this.timeToLive = timeToLive;
    this.format = format;
  }

  @Override
  public String getName() {
    return name;
  }

  @Override
  public FlotillaClient getNativeCache() {
    return client;
  }

  @Override
  protected @Nullable Object lookup(Object key) {
    Optional<StoredValue> stored = client.get(keyOf(key));
    try {
      return stored.isEmpty() ? null : format.deserializeFromByteArray(stored.get().bytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  @SuppressWarnings("unchecked") // Spring's caches have no type
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    ValueWrapper cached = get(key);
    if (cached != null) {
      return (T) cached.get();
    }
    Object monitor = loading.computeIfAbsent(key, _ -> new Object());
    synchronized (monitor) {
      try {
        cached = get(key);
        return cached == null ? load(key, loader) : (T) cached.get();
      } finally {
        loading.remove(key, monitor);
      }
    }
  }

  private <T> T load(Object key, Callable<T> loader) {
    T value;
    try {
      value = loader.call();
    } catch (Exception e) {
      throw new ValueRetrievalException(key, loader, e);
    }
    put(key, value);
    return value;
  }

  @Override
  @SuppressWarnings("NullAway") // a future of null is Spring's cache miss
  public CompletableFuture<?> retrieve(Object key) {
    return CompletableFuture.supplyAsync(() -> get(key), BLOCKING);
  }

  @Override
  @SuppressWarnings("NullAway") // null only where the loader gave null
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    return CompletableFuture.supplyAsync(() -> get(key, () -> loader.get().join()), BLOCKING);
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    client.execute(write(key, value));
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    return client.execute(write(key, value).ifAbsent()).isPresent() ? null : get(key);
  }

  private Request.Put write(Object key, @Nullable Object value) {
    try {
      return Request.put(keyOf(key), format.serializeToByteArray(toStoreValue(value)))
          .ttl(timeToLive);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void evict(Object key) {
    client.delete(keyOf(key));
  }

  @Override
  public void clear() {
    client
        .scan(prefix)
        .map(key -> Request.delete(key.bytes()))
        .gather(Gatherers.windowFixed(DELETE_BATCH_SIZE))
        .forEach(deletes -> client.executeAll(deletes).forEach(Outcome::orElseThrow));
  }

  /** Rejects the default {@code toString()}: its hash code does not identify a key. */
  private String keyOf(Object key) {
    String text = key.toString();
    if (text.startsWith(key.getClass().getName() + "@")) {
      throw new IllegalArgumentException(
          "a cache key needs a toString() of its own: " + key.getClass());
    }
    return prefix + text;
  }
}
