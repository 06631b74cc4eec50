package dev.flotilla.client;

import dev.flotilla.proto.mvcc.v1.Event;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * A {@link Store} whose {@link #get(String)} answers from this process's memory. A result is never
 * more stale than the bound that {@link Store#cached} was given. While the cache cannot prove that,
 * as when the process is cut off, {@code get} asks the cluster, and fails if that fails.
 *
 * <p>This object's own writes are visible at once. Reads in a transaction and {@link #entries}
 * bypass the cache. Thread-safe.
 */
public final class CachedStore<T> extends Store<T> implements AutoCloseable {
  private static final long RETRY_NANOS = 500_000_000L;

  private final Duration maxStaleness;
  private final LocalCache<T> cache;
  private volatile ShardedWatch watch;
  private volatile boolean closed;

  private CachedStore(
      FlotillaClient client, String prefix, Codec<T> codec, int maxEntries, Duration maxStaleness) {
    super(client, prefix, codec);
    this.maxStaleness = maxStaleness;
    this.cache = new LocalCache<>(maxEntries, System::nanoTime);
    this.watch = client.watchNames(prefix).maxLag(maxStaleness);
  }

  static <T> CachedStore<T> open(
      FlotillaClient client, String prefix, Codec<T> codec, int maxEntries, Duration maxStaleness) {
    CachedStore<T> store = new CachedStore<>(client, prefix, codec, maxEntries, maxStaleness);
    Thread.ofPlatform().daemon().name("flotilla-cache").start(store::follow);
    return store;
  }

  @Override
  public Optional<T> get(String id) {
    if (!isOpen() || !watch.isCurrent()) {
      return super.get(id);
    }
    String key = key(id);
    return cache.get(key, () -> client.get(key), stored -> decode(id, stored.bytes()));
  }

  @Override
  WriteResult write(String id, Request<WriteResult> request) {
    try {
      return super.write(id, request);
    } finally {
      cache.evict(key(id));
    }
  }

  @Override
  void write(Transaction tx, String id, Request<WriteResult> request) {
    super.write(tx, id, request);
    tx.run.afterCommit(() -> cache.evict(key(id)));
  }

  private boolean isOpen() {
    return !closed && !client.runtime.isClosed();
  }

  /** The watch counts events as returned only in its next call, and so after their evictions. */
  private void follow() {
    boolean hasGap = false;
    while (isOpen()) {
      try {
        if (hasGap) {
          // The new watch covers every read that starts after the cache was cleared.
          ShardedWatch fresh = client.watchNames(prefix).maxLag(maxStaleness);
          cache.clear();
          watch = fresh;
          hasGap = false;
        } else {
          watch.nextEvents(Lock.FOREVER).forEach(this::evict);
        }
      } catch (NotAppliedException e) {
        hasGap |= e.reason() != Outcome.Reason.UNAVAILABLE;
        if (hasGap) {
          watch.close();
          LockSupport.parkNanos(this, RETRY_NANOS);
        }
      }
    }
    watch.close();
    cache.clear();
  }

  private void evict(Event event) {
    // A flush of a Redis database has one event at once, and those of its keys much later.
    if (event.getFlushed()) {
      cache.clear();
    } else {
      cache.evict(event.getKv().getKey().toStringUtf8());
    }
  }

  /** Ends the watch and empties the cache. Later reads ask the cluster. */
  @Override
  public void close() {
    closed = true;
    watch.close();
  }
}
