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
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Stages the changes of a batch of log entries on top of the storage engine. Each command reads the
 * batch's earlier writes, so two compare-and-sets on one key cannot both succeed (H37).
 *
 * <p>One command may change hundreds of thousands of records, whose maps would not fit a small
 * node's heap. So a large batch moves its changes into {@linkplain SortedRun sorted runs}.
 */
public final class WriteBatch implements KvEngine.KvWrites {
  private static final int RUN_RECORDS = 32_768;

  private final KvEngine engine;
  private final int runRecords;

  private static final class Change {
    final byte[] key;

    /** Null if there is no change yet. */
    byte @Nullable [] value;

    boolean isShortLived;

    Change(byte[] key) {
      this.key = key;
    }
  }

  /** The changes that are newer than the runs, in the order in which they first came. */
  private SequencedMap<HashedKey, Change> staged = new LinkedHashMap<>();

  /** The changes that have left {@link #staged}, oldest first. */
  private final List<SortedRun> runs = new ArrayList<>();

  /**
   * The staged records in key order, grouped by the first two bytes of their keys. Most batches are
   * never scanned, so this is null until the first scan.
   */
  private @Nullable Map<Integer, NavigableMap<byte[], byte[]>> sorted;

  /** The undo log: the changes replaced since the savepoint, and their earlier values. */
  private final List<Map.Entry<Change, byte[]>> replaced = new ArrayList<>();

  private int stagedAtSavepoint;
  private int runsAtSavepoint;

  /** The change that {@link #replay} is visiting, which saves {@link #isShortLived} a lookup. */
  private @Nullable Change replayed;

  private boolean hasSavepoint;
  private long rollbacks;
  private long freedBytes;
  private long newBytes;

  WriteBatch(KvEngine engine) {
    this(engine, RUN_RECORDS);
  }

  WriteBatch(KvEngine engine, int runRecords) {
    this.engine = engine;
    this.runRecords = runRecords;
  }

  public byte @Nullable [] get(byte[] key) {
    Change change = staged.isEmpty() ? null : staged.get(new HashedKey(key));
    byte[] value = change == null ? getFromRuns(key) : change.value;
    if (value == null) {
      return engine.get(key);
    }
    return KvEngine.isAbsent(value) ? null : value;
  }

  private byte @Nullable [] getFromRuns(byte[] key) {
    byte[] value = null;
    for (int i = runs.size() - 1; i >= 0 && value == null; i--) {
      value = runs.get(i).get(key);
    }
    return value;
  }

  public void put(byte[] key, byte[] value) {
    put(changeOf(key), value);
  }

  private Change changeOf(byte[] key) {
    return staged.computeIfAbsent(new HashedKey(key), absent -> new Change(absent.array()));
  }

  private void put(Change change, byte[] value) {
    if (hasSavepoint && change.value != null) {
      replaced.add(Map.entry(change, change.value));
    }
    change.value = value;
    if (sorted != null) {
      areaOf(change.key).put(change.key, value);
    }
    moveToRunIfMany();
  }

  /** Moves only the keys that are new since the savepoint, so that a rollback can drop the run. */
  private void moveToRunIfMany() {
    if (staged.size() - stagedAtSavepoint < runRecords) {
      return;
    }
    List<Map.Entry<byte[], byte[]>> changes = new ArrayList<>();
    while (staged.size() > stagedAtSavepoint) {
      Change change = staged.pollLastEntry().getValue();
      changes.add(Map.entry(change.key, Objects.requireNonNull(change.value)));
    }
    runs.add(new SortedRun(changes));
    sorted = null;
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
    change.isShortLived |= change.value == null && runs.isEmpty();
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
    replaced.clear();
    stagedAtSavepoint = 0;
    moveToRunIfMany();
    stagedAtSavepoint = staged.size();
    runsAtSavepoint = runs.size();
  }

  /** Returns the number of rollbacks so far, each of which invalidates what readers have cached. */
  long rollbacks() {
    return rollbacks;
  }

  void rollback() {
    rollbacks++;
    if (runs.size() > runsAtSavepoint) {
      runs.subList(runsAtSavepoint, runs.size()).clear();
      sorted = null;
    }
    for (Map.Entry<Change, byte[]> undo : replaced.reversed()) {
      undo.getKey().value = undo.getValue();
      if (sorted != null) {
        areaOf(undo.getKey().key).put(undo.getKey().key, undo.getValue());
      }
    }
    while (staged.size() > stagedAtSavepoint) {
      byte[] key = staged.pollLastEntry().getValue().key;
      if (sorted != null) {
        areaOf(key).remove(key);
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
    MergingIterator.scan(
        MergingIterator.range(areaOf(from), from, end).entrySet().iterator(),
        lower -> scanRuns(runs.size(), from, end, lower),
        visitor);
  }

  /** Visits the engine's entries as so many of the oldest runs have changed them. */
  private void scanRuns(int count, byte[] from, byte @Nullable [] to, KvEngine.Visitor visitor) {
    if (count == 0) {
      engine.scan(from, to, visitor);
    } else {
      MergingIterator.scan(
          runs.get(count - 1).range(from, to),
          lower -> scanRuns(count - 1, from, to, lower),
          visitor);
    }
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
    return staged.isEmpty() && runs.isEmpty();
  }

  @Override
  public void replay(BiConsumer<byte[], byte[]> sink) {
    runs.forEach(run -> run.replay(sink));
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
    replaced.clear();
    runs.clear();
    stagedAtSavepoint = 0;
    runsAtSavepoint = 0;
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
