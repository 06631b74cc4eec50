package dev.flotilla.kv.state;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.MergingIterator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Stages the changes of a batch of log entries on top of the storage engine. Each command reads the
 * batch's earlier writes, so two compare-and-sets on one key cannot both succeed (H37).
 */
public final class WriteBatch implements KvEngine.KvWrites {

  private final KvEngine engine;

  /**
   * The staged records by area (the first two bytes of a key). Scans need order only within an
   * area, and most areas are slots with few staged records, so a lookup compares few keys.
   */
  private Map<Integer, NavigableMap<byte[], byte[]>> staged = new LinkedHashMap<>();

  /**
   * The undo log: the keys changed since the savepoint, and in a parallel list their previously
   * staged values, or null where there was none.
   */
  private final List<byte[]> changedKeys = new ArrayList<>();

  private final List<byte @Nullable []> changedValues = new ArrayList<>();

  /** The keys passed to {@link #putShortLived}, compared by identity, or null if there are none. */
  private @Nullable Set<byte[]> shortLivedKeys;

  private boolean hasSavepoint;
  private long rollbacks;
  private long freedBytes;
  private long newBytes;

  WriteBatch(KvEngine engine) {
    this.engine = engine;
  }

  public byte @Nullable [] get(byte[] key) {
    byte[] value = areaOf(key).get(key);
    if (value == null) {
      return engine.get(key);
    }
    return KvEngine.isAbsent(value) ? null : value;
  }

  public void put(byte[] key, byte[] value) {
    byte[] before = areaOf(key).put(key, value);
    if (hasSavepoint) {
      changedKeys.add(key);
      changedValues.add(before);
    }
  }

  /** Stages a record whose key is known to be absent, and counts it in {@link #newBytes}. */
  public void putNew(byte[] key, byte[] value) {
    put(key, value);
    newBytes += key.length + value.length;
  }

  /**
   * Creates a record whose key is absent, with a hint that the record will probably be deleted
   * soon. The engine may then skip both the write and the delete. The hint is omitted if this batch
   * has deleted the key, because skipping both would leave the engine's old record in place.
   */
  public void putShortLived(byte[] key, byte[] value) {
    if (!areaOf(key).containsKey(key)) {
      if (shortLivedKeys == null) {
        shortLivedKeys = Collections.newSetFromMap(new IdentityHashMap<>());
      }
      shortLivedKeys.add(key);
    }
    put(key, value);
  }

  @Override
  public boolean isShortLived(byte[] key) {
    return shortLivedKeys != null && shortLivedKeys.contains(key);
  }

  public void delete(byte[] key) {
    put(key, KvEngine.ABSENT);
  }

  /** Sets a savepoint for {@link #rollback}. */
  void setSavepoint() {
    hasSavepoint = true;
    changedKeys.clear();
    changedValues.clear();
  }

  /** Returns the number of rollbacks so far, each of which invalidates what readers have cached. */
  long rollbacks() {
    return rollbacks;
  }

  void rollback() {
    rollbacks++;
    for (int i = changedKeys.size() - 1; i >= 0; i--) {
      byte[] key = changedKeys.get(i);
      byte[] before = changedValues.get(i);
      if (before == null) {
        areaOf(key).remove(key);
      } else {
        areaOf(key).put(key, before);
      }
    }
    setSavepoint();
  }

  /**
   * Visits the merged stored and staged entries in {@code [from, to)}. A null {@code to} means the
   * end of the area of {@code from}.
   */
  void scanArea(byte[] from, byte @Nullable [] to, KvEngine.Visitor visitor) {
    byte[] end = to != null ? to : RecordKeys.endOfPrefix(RecordKeys.area(from));
    MergingIterator.scan(
        MergingIterator.range(areaOf(from), from, end).entrySet().iterator(),
        lower -> engine.scan(from, end, lower),
        visitor);
  }

  /** Starts loading whole areas; see {@link KvEngine#prefetchRanges}. */
  public CompletableFuture<?> prefetchAreas(BitSet areas) {
    return engine.prefetchRanges(
        areas.stream()
            .mapToObj(area ->
                new KvEngine.Range(
                    RecordKeys.allocateWithPrefix(area, 0),
                    Objects.requireNonNull(RecordKeys.endOfPrefix(area))))
            .toList());
  }

  /** See {@link KvEngine#scanSeries}. */
  public void scanSeries(Runnable scans) {
    engine.scanSeries(scans);
  }

  /** Records that the staged changes make this many stored bytes obsolete. */
  void addFreedBytes(long bytes) {
    freedBytes += bytes;
  }

  @Override
  public boolean isEmpty() {
    for (Map<byte[], byte[]> area : staged.values()) {
      if (!area.isEmpty()) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    staged.values().forEach(area -> area.forEach(sink));
  }

  @Override
  public long newBytes() {
    return newBytes;
  }

  void commit() {
    engine.write(this);
    engine.recordFreedBytes(freedBytes);
    discard();
  }

  void discard() {
    freedBytes = 0;
    newBytes = 0;
    shortLivedKeys = null;
    hasSavepoint = false;
    changedKeys.clear();
    changedValues.clear();
    // A new map is cheaper, because the cost of clear() depends on the largest batch so far.
    staged = new LinkedHashMap<>();
  }

  private NavigableMap<byte[], byte[]> areaOf(byte[] key) {
    return staged.computeIfAbsent(
        RecordKeys.area(key), _ -> new TreeMap<>(Arrays::compareUnsigned));
  }
}
