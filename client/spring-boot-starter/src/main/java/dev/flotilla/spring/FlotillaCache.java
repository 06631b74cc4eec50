package dev.flotilla.spring;

import dev.flotilla.client.Conditional;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.StoredValue;
import dev.flotilla.client.WriteResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.AbstractValueAdaptingCache;
import org.springframework.core.serializer.support.SerializationDelegate;

/**
 * A Spring cache whose entries are stored in Flotilla. Reads are linearizable, so no application
 * instance sees an entry that another has evicted. An entry that cannot be deserialized is a miss,
 * and a value that is too large is not stored.
 */
final class FlotillaCache extends AbstractValueAdaptingCache {
  private static final Log LOG = LogFactory.getLog(FlotillaCache.class);
  private static final int MAX_ATTEMPTS = 1_000;
  private static final int DELETE_BATCH_SIZE = 500;
  private static final Executor VIRTUAL_THREADS = Thread::startVirtualThread;

  private final String name;
  private final String prefix;
  private final FlotillaClient client;
  private final Duration timeToLive;
  private final SerializationDelegate serializer;
  private final CacheMeters meters;

  /** A monitor for each key whose value is being loaded, so that other threads wait for it. */
  private final Map<String, Object> loading = new ConcurrentHashMap<>();

  private final Set<String> warnings = ConcurrentHashMap.newKeySet();

  FlotillaCache(
      String name,
      String basePrefix,
      FlotillaClient client,
      Duration timeToLive,
      SerializationDelegate serializer) {
    super(true);
    this.name = name;
    this.prefix =
        basePrefix
            + URLEncoder.encode(CacheKeys.encode(name).orElseThrow(), StandardCharsets.UTF_8)
            + "/";
    this.client = client;
    this.timeToLive = timeToLive;
    this.serializer = serializer;
    this.meters = CacheMeters.of(name);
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
    Object found = read(key);
    (found == null ? meters.onMiss() : meters.onHit()).run();
    return found;
  }

  private @Nullable Object read(Object key) {
    return keyOf(key).flatMap(client::get).flatMap(this::deserialize).orElse(null);
  }

  /** Returns empty if that fails, as when another version of the application wrote the entry. */
  private Optional<Object> deserialize(StoredValue stored) {
    try {
      return Optional.of(serializer.deserializeFromByteArray(stored.bytes()));
    } catch (IOException | RuntimeException | LinkageError e) {
      warnOnce("an entry cannot be read and counts as a miss", e);
      return Optional.empty();
    }
  }

  private void warnOnce(String problem, Object detail) {
    if (warnings.add(problem)) {
      LOG.warn("Cache " + name + ": " + problem + ": " + detail);
    }
  }

  @Override
  @SuppressWarnings("unchecked") // Spring's caches are untyped.
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    ValueWrapper cached = get(key);
    if (cached != null) {
      return (T) cached.get();
    }
    Optional<String> stored = keyOf(key);
    if (stored.isEmpty()) {
      return load(key, loader);
    }
    Object monitor = loading.computeIfAbsent(stored.get(), ignored -> new Object());
    synchronized (monitor) {
      try {
        cached = toValueWrapper(read(key));
        return cached == null ? load(key, loader) : (T) cached.get();
      } finally {
        loading.remove(stored.get(), monitor);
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
  @SuppressWarnings("NullAway") // A future of null means a cache miss.
  public CompletableFuture<?> retrieve(Object key) {
    return CompletableFuture.supplyAsync(() -> get(key), VIRTUAL_THREADS);
  }

  @Override
  @SuppressWarnings("NullAway") // The result is null only if the loader's is.
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    CompletableFuture<T> result = new CompletableFuture<>();
    VIRTUAL_THREADS.execute(() -> {
      try {
        result.complete(get(key, () -> loader.get().join()));
      } catch (ValueRetrievalException e) {
        Throwable failure = e.getCause();
        result.completeExceptionally(
            failure instanceof CompletionException && failure.getCause() != null
                ? failure.getCause()
                : failure);
      } catch (RuntimeException | Error e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    keyOf(key)
        .ifPresent(stored -> {
          try {
            client.execute(putRequest(stored, value));
          } catch (NotAppliedException e) {
            rethrowUnlessTooLarge(e);
            client.delete(stored); // Remove the old value, which is stale.
          }
        });
  }

  /**
   * Logs a rejection that was caused by the entry's size, and rethrows any other. The key and the
   * TTL are known to be valid, so {@code INVALID} means either the size or a missing permission.
   */
  private void rethrowUnlessTooLarge(NotAppliedException rejection) {
    if (rejection.reason() != Outcome.Reason.INVALID
        || rejection.code() == Outcome.Code.PERMISSION_DENIED) {
      throw rejection;
    }
    warnOnce("a value is not stored", rejection);
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    String stored = keyOf(key).orElse(null);
    if (stored == null) {
      return null;
    }
    Request.Put put = putRequest(stored, value);
    Conditional<WriteResult> attempt = put.ifAbsent();
    // The loop retries only if another caller has changed the entry concurrently.
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      try {
        if (client.execute(attempt).isPresent()) {
          return null;
        }
      } catch (NotAppliedException e) {
        rethrowUnlessTooLarge(e);
        return toValueWrapper(read(key));
      }
      Optional<StoredValue> present = client.get(stored);
      Optional<Object> readable = present.flatMap(this::deserialize);
      if (readable.isPresent()) {
        return toValueWrapper(readable.get());
      }
      attempt = present.isEmpty() ? put.ifAbsent() : put.ifRevision(present.get().revision());
    }
    throw new IllegalStateException("the entry " + stored + " changes too often");
  }

  private Request.Put putRequest(String stored, @Nullable Object value) {
    try {
      return Request.put(stored, serializer.serializeToByteArray(toStoreValue(value)))
          .ttl(timeToLive);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void evict(Object key) {
    evictIfPresent(key);
  }

  @Override
  public boolean evictIfPresent(Object key) {
    return keyOf(key).map(client::delete).orElse(false);
  }

  @Override
  public void clear() {
    var keys = client.scan(prefix).iterator();
    while (keys.hasNext()) {
      List<Request.Delete> deletes = new ArrayList<>();
      while (keys.hasNext() && deletes.size() < DELETE_BATCH_SIZE) {
        deletes.add(Request.delete(keys.next().bytes()));
      }
      client.executeAll(deletes).forEach(Outcome::orElseThrow);
    }
  }

  /** Returns empty if the cache key has no stable encoding, in which case nothing is cached. */
  private Optional<String> keyOf(Object key) {
    Optional<String> encoded = CacheKeys.encode(key);
    if (encoded.isEmpty()) {
      if (!CacheKeys.overrides(key.getClass(), "toString")) {
        throw new IllegalArgumentException(
            "a cache key needs an equals() or a toString() of its own: " + key.getClass());
      }
      warnOnce("a key is not cached, because a part of it has no value to compare", key.getClass());
    }
    return encoded.map(prefix::concat);
  }
}
