package dev.flotilla.redis.lua;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Caches;
import dev.flotilla.memory.MemoryPool;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A size-bounded LRU cache of compiled scripts or function libraries, keyed by SHA-1 hash. */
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
  private final ToLongFunction<T> weigher;
  private final LinkedHashMap<String, T> entries = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  /** Creates a cache that shrinks, on the executor, when the pool is short of memory. */
  ScriptCache(MemoryPool memory, Executor executor, ToLongFunction<T> weigher) {
    this.weigher = weigher;
    this.share = memory.caches().open(Account.SCRIPT_CACHE, executor, this::trim);
  }

  synchronized @Nullable T get(String sha) {
    return entries.get(sha);
  }

  synchronized void put(String sha, T entry) {
    T replaced = entries.put(sha, entry);
    bytes += weigher.applyAsLong(entry) - (replaced == null ? 0 : weigher.applyAsLong(replaced));
    trim();
  }

  private synchronized void trim() {
    long maxBytes = share.limit();
    while (bytes > maxBytes) {
      bytes -= weigher.applyAsLong(requireNonNull(entries.pollFirstEntry()).getValue());
    }
    share.setBytes(bytes);
  }
}
