package dev.flotilla.kv.state;

import dev.flotilla.kv.engine.HashedKey;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.MergingIterator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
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

  private static final class Change {
    final byte[] key;

    /** Null if there is no change yet, or if it was rolled back. */
    byte @Nullable [] value;

    boolean isShortLived;

    Change(byte[] key) {
      this.key = key;
    }
  }

  private Map<HashedKey, Change> staged = new LinkedHashMap<>();

  /**
   * The staged records in key order, grouped by the first two bytes of their keys. Most batches are
   * never scanned, so this is null until the first scan.
   */
  private @Nullable Map<Integer, NavigableMap<byte[], byte[]>> sorted;

  /**
   * The undo log: the keys changed since the savepoint, and in a parallel list their previously
   * staged values, or null where there was none.
   */
  private final List<Change> changedKeys = new ArrayList<>();

  private final List<byte @Nullable []> changedValues = new ArrayList<>();

  /** The change that {@link #replay} is visiting, which saves {@link #isShortLived} a lookup. */
  private @Nullable Change replayed;

  private boolean hasSavepoint;
  private long rollbacks;
  private long freedBytes;
  private long newBytes;

  WriteBatch(KvEngine engine) {
    this.engine = engine;
  }

  public byte @Nullable [] get(byte[] key) {
    Change change = staged.isEmpty() ? null : staged.get(new HashedKey(key));
    byte[] value = change == null ? null : change.value;
    if (value == null) {
      return engine.get(key);
    }
    return KvEngine.isAbsent(value) ? null : value;
  }

  public void put(byte[] key, byte[] value) {
    put(changeOf(key), value);
  }

  private Change changeOf(byte[] key) {
    return staged.computeIfAbsent(new HashedKey(key), absent -> new Change(absent.array()));
  }

  private void put(Change change, byte[] value) {
    if (hasSavepoint) {
      changedKeys.add(change);
      changedValues.add(change.value);
    }
    change.value = value;
    if (sorted != null) {
      areaOf(change.key).put(change.key, value);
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
    Change change = changeOf(key);
    change.isShortLived |= change.value == null;
    put(change, value);
  }

  @Override
  public boolean isShortLived(byte[] key) {
    Change change =
        replayed != null && Arrays.equals(replayed.key, key)
            ? replayed
            : staged.get(new HashedKey(key));
    return change != null && change.isShortLived;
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
      Change change = changedKeys.get(i);
      change.value = changedValues.get(i);
      if (change.value == null) {
        staged.remove(new HashedKey(change.key));
      }
      if (sorted != null) {
        areaOf(change.key).compute(change.key, (_, _) -> change.value);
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
    if (staged.isEmpty()) {
      engine.scan(from, end, visitor); // a query must not make the next batch sort its records
      return;
    }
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
    return staged.isEmpty();
  }

  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    for (Change change : staged.values()) {
      replayed = change;
      sink.accept(change.key, Objects.requireNonNull(change.value));
    }
    replayed = null;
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
    sorted = null;
    replayed = null;
    hasSavepoint = false;
    changedKeys.clear();
    changedValues.clear();
    // A new map is cheaper, because the cost of clear() depends on the largest batch so far.
    staged = LinkedHashMap.newLinkedHashMap(staged.size());
  }

  private NavigableMap<byte[], byte[]> areaOf(byte[] key) {
    if (sorted == null) {
      sorted = new LinkedHashMap<>();
      replay((each, value) -> areaOf(each).put(each, value));
    }
    return sorted.computeIfAbsent(
        RecordKeys.area(key), _ -> new TreeMap<>(Arrays::compareUnsigned));
  }
}
