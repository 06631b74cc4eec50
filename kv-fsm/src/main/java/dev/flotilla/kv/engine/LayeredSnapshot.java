package dev.flotilla.kv.engine;

import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Changes in the heap on top of a snapshot, or of nothing. {@link KvEngine#ABSENT} deletes. */
public record LayeredSnapshot(
    NavigableMap<byte[], byte[]> changes, KvEngine.@Nullable Snapshot below)
    implements KvEngine.Snapshot {
  @Override
  public boolean awaitReadable() {
    return below == null || below.awaitReadable();
  }

  @Override
  public CompletableFuture<?> whenTaken() {
    return below == null ? CompletableFuture.allOf() : below.whenTaken();
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    byte[] value = changes.get(key);
    if (value == null) {
      return below == null ? null : below.get(key);
    }
    return KvEngine.isAbsent(value) ? null : value;
  }

  @Override
  public void scan(byte[] from, byte[] to, KvEngine.Visitor visitor) {
    MergingIterator.scan(
        MergingIterator.range(changes, from, to).entrySet().iterator(),
        lower -> {
          if (below != null) {
            below.scan(from, to, lower);
          }
        },
        visitor);
  }

  @Override
  public void close() {
    if (below != null) {
      below.close();
    }
  }
}
