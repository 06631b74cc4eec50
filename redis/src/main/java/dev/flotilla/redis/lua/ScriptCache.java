package dev.flotilla.redis.lua;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The compiled scripts of one balancer. Those that were used longest ago make room. */
final class ScriptCache {
  /** A compiled script, and what this balancer knows of its record. */
  static final class Entry {
    final String sha;
    final ByteString source;
    final CompiledScript script;

    /** The generation in which a client last gave or used the script. */
    volatile @Nullable ByteString generation;

    /** By user: until this time the script runs without a look at its record. */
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

  private final long maxBytes;
  private final LinkedHashMap<String, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  ScriptCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  synchronized @Nullable Entry get(String sha) {
    return entries.get(sha);
  }

  synchronized void put(Entry entry) {
    Entry replaced = entries.put(entry.sha, entry);
    bytes += entry.bytes() - (replaced == null ? 0 : replaced.bytes());
    while (bytes > maxBytes) {
      bytes -= requireNonNull(entries.pollFirstEntry()).getValue().bytes();
    }
  }
}
