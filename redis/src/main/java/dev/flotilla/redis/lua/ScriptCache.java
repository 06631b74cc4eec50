package dev.flotilla.redis.lua;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Policy;
import com.google.protobuf.ByteString;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Caches;
import dev.flotilla.memory.MemoryPool;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A size-bounded cache of compiled scripts or function libraries, keyed by SHA-1 hash. */
final class ScriptCache<T> {
  /**
   * A compiled script. Scripts are also stored in the cluster, so that every balancer can run them,
   * and a SCRIPT FLUSH on any balancer invalidates them there.
   */
  static final class Entry {
    final String sha;
    final ByteString source;
    final CompiledScript script;

    /** The {@linkplain ScriptStore generation} in which a client last sent or used the script. */
    volatile @Nullable ByteString generation;

    /** The time, by user name, until which that user may run the script without a read. */
    final Map<String, Long> trustedUntil = new ConcurrentHashMap<>();

    Entry(String sha, ByteString source, CompiledScript script) {
      this.sha = sha;
      this.source = source;
      this.script = script;
    }

    long bytes() {
      return 256 + source.size() + script.bytes();
    }
  }

  private final Caches.Share share;
  private final Cache<String, T> entries;

  /** Creates a cache that shrinks, on the executor, when the pool is short of memory. */
  ScriptCache(MemoryPool memory, Executor executor, ToLongFunction<T> weigher) {
    // Maintenance runs on the calling thread, so that simulations stay deterministic.
    entries =
        Caffeine.newBuilder()
            .maximumWeight(memory.plan().limit(Account.SCRIPT_CACHE))
            .<String, T>weigher((_, entry) -> Math.toIntExact(weigher.applyAsLong(entry)))
            .executor(Runnable::run)
            .build();
    share = memory.caches().open(Account.SCRIPT_CACHE, executor, this::trim);
  }

  @Nullable T get(String sha) {
    return entries.getIfPresent(sha);
  }

  void put(String sha, T entry) {
    entries.put(sha, entry);
    trim();
  }

  private synchronized void trim() {
    Policy.Eviction<String, T> eviction = entries.policy().eviction().orElseThrow();
    eviction.setMaximum(share.limit());
    share.setBytes(eviction.weightedSize().orElseThrow());
  }
}
