package dev.flotilla.kv.state;

import dev.flotilla.kv.engine.HashedKey;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.LayeredSnapshot;
import dev.flotilla.kv.engine.MergingIterator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Stages the changes of a batch of log entries on top of the storage engine. Each command reads the
 * batch's earlier writes, so two compare-and-sets on one key cannot both succeed (H37).
 *
 * <p>A small command may change any amount of data. So the changes {@linkplain SpilledWrites spill}
 * to the disk whenever they reach {@link KvEngine#maxBatchBytes}, which affects no result.
 */
public final class WriteBatch implements KvEngine.KvWrites {
  /** The heap that a change takes in the maps, besides its key and value. */
  private static final int CHANGE_BYTES = 160;

  private final KvEngine engine;
  private final long maxHeapBytes;

  private static final class Change {
    final byte[] key;

    /** Null if there is no change yet. */
    byte @Nullable [] value;

    boolean isShortLived;

    Change(byte[] key) {
      this.key = key;
    }
  }

  /** The changes that are newer than the spilled ones, in the order in which they first came. */
  private SequencedMap<HashedKey, Change> staged = new LinkedHashMap<>();

  private final SpilledWrites spilled;

  /** An estimate of the heap that {@link #staged} and the undo log take. */
  private long heapBytes;

  /** The scans in progress, under which nothing may spill. */
  private int openScans;

  /**
   * The staged records in key order, grouped by the first two bytes of their keys. Most batches are
   * never scanned, so this is null until the first scan.
   */
  private @Nullable Map<Integer, NavigableMap<byte[], byte[]>> sorted;

  /** The undo log: the changes replaced since the savepoint, and their earlier values. */
  private final List<Map.Entry<Change, byte[]>> replaced = new ArrayList<>();

  private int stagedAtSavepoint;

  /** Whether the newest layer of {@link #spilled} has just the changes since the savepoint. */
  private boolean hasSpilledSinceSavepoint;

  /** The change that {@link #replay} is visiting, which saves {@link #isShortLived} a lookup. */
  private @Nullable Change replayed;

  private boolean hasSavepoint;
  private long rollbacks;
  private long freedBytes;
  private long newBytes;

  WriteBatch(KvEngine engine) {
    this.engine = engine;
    this.maxHeapBytes = engine.maxBatchBytes();
    this.spilled = new SpilledWrites(engine::openScratch);
  }

  public byte @Nullable [] get(byte[] key) {
    Change change = staged.isEmpty() ? null : staged.get(new HashedKey(key));
    byte[] value = change == null ? spilled.get(key) : change.value;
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
    if (change.value == null) {
      heapBytes += CHANGE_BYTES + change.key.length;
    } else if (hasSavepoint) {
      replaced.add(Map.entry(change, change.value));
    } else {
      heapBytes -= change.value.length;
    }
    heapBytes += value.length;
    change.value = value;
    if (sorted != null) {
      areaOf(change.key).put(change.key, value);
    }
    if (heapBytes > maxHeapBytes && openScans == 0) {
      spill();
    }
  }

  /** Moves all changes out of the heap. */
  private void spill() {
    if (hasSavepoint && !hasSpilledSinceSavepoint) {
      spillStateAtSavepoint();
      spilled.beginLayer();
      hasSpilledSinceSavepoint = true;
    }
    spilled.add(this::replay);
    clearHeap();
  }

  private void spillStateAtSavepoint() {
    if (stagedAtSavepoint == 0) {
      return;
    }
    Map<Change, byte[]> earliest = new HashMap<>();
    replaced.forEach(undo -> earliest.putIfAbsent(undo.getKey(), undo.getValue()));
    spilled.add(sink ->
        staged.values().stream()
            .limit(stagedAtSavepoint)
            .forEach(change ->
                sink.accept(
                    change.key,
                    earliest.getOrDefault(change, Objects.requireNonNull(change.value)))));
  }

  /** Stages a record whose key is known to be absent, and counts it in {@link #newBytes}. */
  public void putNew(byte[] key, byte[] value) {
    put(key, value);
    newBytes += key.length + value.length;
  }

  /**
   * Creates a record whose key is absent, with a hint that the record will probably be deleted
   * soon. The engine may then skip both the write and the delete. The hint is omitted if this batch
   * may have deleted the key, because skipping both would leave the engine's old record in place.
   */
  public void putShortLived(byte[] key, byte[] value) {
    Change change = changeOf(key);
    change.isShortLived |= change.value == null && spilled.isEmpty();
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
    if (heapBytes > maxHeapBytes / 2) {
      // Between commands a spill needs no new layer.
      hasSavepoint = false;
      spill();
    }
    for (int i = 0; i < replaced.size(); i++) {
      heapBytes -= replaced.get(i).getValue().length;
    }
    replaced.clear();
    hasSavepoint = true;
    hasSpilledSinceSavepoint = false;
    stagedAtSavepoint = staged.size();
  }

  /** Returns the number of rollbacks so far, each of which invalidates what readers have cached. */
  long rollbacks() {
    return rollbacks;
  }

  void rollback() {
    rollbacks++;
    if (hasSpilledSinceSavepoint) {
      spilled.dropLayer();
    }
    for (Map.Entry<Change, byte[]> undo : replaced.reversed()) {
      heapBytes -= Objects.requireNonNull(undo.getKey().value).length;
      undo.getKey().value = undo.getValue();
      if (sorted != null) {
        areaOf(undo.getKey().key).put(undo.getKey().key, undo.getValue());
      }
    }
    replaced.clear();
    while (staged.size() > stagedAtSavepoint) {
      Change change = staged.pollLastEntry().getValue();
      heapBytes -= CHANGE_BYTES + change.key.length + Objects.requireNonNull(change.value).length;
      if (sorted != null) {
        areaOf(change.key).remove(change.key);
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
    if (isEmpty()) {
      engine.scan(from, end, visitor); // a query must not make the next batch sort its records
      return;
    }
    openScans++;
    try {
      MergingIterator.scan(
          MergingIterator.range(areaOf(from), from, end).entrySet().iterator(),
          lower -> spilled.scan(from, end, stored -> engine.scan(from, end, stored), lower),
          visitor);
    } finally {
      openScans--;
    }
  }

  /**
   * Returns a snapshot of the engine with the changes so far, or null if it would have to keep more
   * than {@code maxBytes} of them in the heap.
   */
  public KvEngine.@Nullable Snapshot snapshot(long maxBytes) {
    if (heapBytes > maxBytes || !spilled.isEmpty()) {
      return null;
    }
    NavigableMap<byte[], byte[]> changes = new TreeMap<>(Arrays::compareUnsigned);
    replay(changes::put);
    return new LayeredSnapshot(changes, engine.snapshot());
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

  /** See {@link KvEngine#preload}. */
  public void preload(List<byte[]> keys) {
    engine.preload(keys);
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
    return staged.isEmpty() && spilled.isEmpty();
  }

  /** Passes the changes that are in the heap. */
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
    if (spilled.isEmpty()) {
      engine.write(this);
    } else {
      spilled.add(this::replay);
      clearHeap();
      engine.ingest(spilled);
    }
    engine.recordFreedBytes(freedBytes);
    discard();
  }

  void discard() {
    freedBytes = 0;
    newBytes = 0;
    hasSavepoint = false;
    hasSpilledSinceSavepoint = false;
    clearHeap();
    spilled.close();
  }

  private void clearHeap() {
    sorted = null;
    replayed = null;
    replaced.clear();
    stagedAtSavepoint = 0;
    heapBytes = 0;
    // A new map is cheaper, because the cost of clear() depends on the largest batch so far.
    staged = LinkedHashMap.newLinkedHashMap(staged.size());
  }

  private NavigableMap<byte[], byte[]> areaOf(byte[] key) {
    if (sorted == null) {
      sorted = new LinkedHashMap<>();
      for (Change change : staged.values()) {
        areaOf(change.key).put(change.key, Objects.requireNonNull(change.value));
      }
    }
    return sorted.computeIfAbsent(
        RecordKeys.area(key), _ -> new TreeMap<>(Arrays::compareUnsigned));
  }
}
