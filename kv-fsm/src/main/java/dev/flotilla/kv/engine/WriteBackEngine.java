package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import dev.flotilla.raft.fsm.NoSpaceException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A write-back cache in front of another storage engine. A background thread writes the dirty
 * records in large sorted batches, each key once, so repeated writes of a key cost the engine one
 * write. Recently used records stay in memory, because a command reads the record that it is about
 * to replace.
 *
 * <p>A batch never splits a {@link #write}, so the engine is always in the state after some
 * complete write (H36 in docs/internals/hazards.md). Nothing is durable before {@link #flush}.
 *
 * <p>About half of the memory holds dirty records, in two segments. New writes go to the active
 * segment, while the frozen one is written to the engine. When the active segment is full before
 * that has ended, the next write waits.
 *
 * <p>Frequently scanned keys are kept sorted in a tree, and all others in a {@link WriteBackCache}.
 * Records that are created and deleted between two batches stay in {@link ShortLivedRecords}. The
 * size follows a {@link CacheShare}.
 */
public final class WriteBackEngine implements KvEngine {
  /** Approximate overhead of an entry in {@link #tree}. */
  private static final int TREE_ENTRY_BYTES = 100;

  /** Deletes that free this much are written back at once, as an idle group would keep them. */
  private static final int FREED_BYTES_THRESHOLD = 1 << 20;

  /**
   * So many written records are written back even if they fit into the cache, as when they replace
   * each other. That bounds the log entries which a restart has to execute again. A much lower
   * bound would keep the cache from absorbing overwrites.
   */
  static final int MAX_UNWRITTEN_RECORDS = 262_144;

  /** The same bound for writes that came with a cache miss each, which a restart would repeat. */
  static final int MAX_UNWRITTEN_MISSES = 2_048;

  /**
   * The bound for such writes if they share few batches, which are cheaper to execute again. Small
   * write-backs absorb few overwrites, and so cost a busy group more CPU time. Deletes keep the
   * lower bound, because a restart during a mass expiry must be quick.
   */
  static final int MAX_BATCHED_MISSES = 8 * MAX_UNWRITTEN_MISSES;

  /**
   * The total memory divided by the limit for short-lived records. Before a scan or a batch, these
   * move to the active segment even if it is full, so they must fit into the spare capacity.
   */
  private static final int SHORT_LIVED_DIVISOR = 16;

  /** Writing so many bytes counts as one lookup. */
  private static final int BYTES_PER_LOOKUP = 1 << 10;

  private final KvEngine engine;
  private final Executor executor;
  private final int scannedPrefix;
  private WriteBackCache cache;

  private final ReadPool reads;
  private final CacheShare share;
  private final RepeatedMisses repeatedMisses;
  private ShortLivedRecords shortLived;

  /** Whether a background write has been started, so that a resize waits for few records. */
  private boolean isResizing;

  /** The dirty records that are scanned frequently. Deleted keys have the value {@code ABSENT}. */
  private NavigableMap<byte[], byte[]> tree = newTree();

  /** Records of the tree that are being written to the engine. Immutable. */
  private NavigableMap<byte[], byte[]> frozenTree = newTree();

  private long treeBytes;

  private final SparseRanges sparseRanges;

  /** The bytes that the dirty records will free in the engine. */
  private long freedBytes;

  /** The number of records buffered since the last write-back began. */
  private long unwrittenRecords;

  /** The number of reads from the engine in that time. */
  private long misses;

  /** The number of batches and of buffered deletes in that time. */
  private long batchesAndDeletes;

  private long hitsSinceMiss;

  /** The size of the dirty records that overwrite nothing; see {@link KvWrites#newBytes}. */
  private long newBytes;

  /** The number of in-memory tombstones that scans have skipped. */
  private long skippedTombstones;

  /** The number of records and tombstones that reads have visited. */
  private final LongAdder readSteps = new LongAdder();

  /** The write to the engine in progress, or null. */
  private @Nullable BackgroundFlush backgroundWrite;

  /** Called when the data of the next background write is durable. */
  private @Nullable Runnable flushCallback;

  private volatile CompletableFuture<?> reclaimHandedOver = CompletableFuture.allOf();

  /** The scans in progress. Their visitors may read, but the cache must not change under them. */
  private int openScans;

  private boolean closed;

  /** Creates a cache that prefetches nothing. */
  public WriteBackEngine(KvEngine engine, Executor executor, int bytes, int scannedPrefix) {
    this(engine, executor, ReadPool.NONE, bytes, scannedPrefix);
  }

  /** Creates a cache of a fixed size. */
  public WriteBackEngine(
      KvEngine engine, Executor executor, ReadPool reads, int bytes, int scannedPrefix) {
    this(engine, executor, reads, () -> bytes, scannedPrefix);
  }

  /**
   * Creates a cache in front of an engine.
   *
   * @param engine the underlying engine, which is closed with this one. It must allow one thread to
   *     read while another writes, unless {@code executor} runs tasks on the calling thread
   * @param executor runs the writes to the engine. If it drops or delays a task, the first caller
   *     that needs the result runs the task
   * @param share gives the approximate total memory, at least 8 KiB
   * @param scannedPrefix the lowest two-byte prefix of the keys that are scanned frequently
   */
  public WriteBackEngine(
      KvEngine engine, Executor executor, ReadPool reads, CacheShare share, int scannedPrefix) {
    int bytes = share.takeBytes();
    this.share = share;
    this.repeatedMisses = new RepeatedMisses(bytes);
    this.engine = engine;
    this.executor = executor;
    this.scannedPrefix = scannedPrefix;
    this.cache = new WriteBackCache(share.memory(bytes));
    this.sparseRanges = new SparseRanges(new Layers(), sparseRangeBytes(bytes));
    this.reads = reads;
    this.shortLived = new ShortLivedRecords(bytes / SHORT_LIVED_DIVISOR);
  }

  /** Returns the heap that a cache of the given size may take, with its tables beside it. */
  public static long heapBytes(int bytes) {
    return bytes + bytes / SHORT_LIVED_DIVISOR + (long) sparseRangeBytes(bytes);
  }

  private static int sparseRangeBytes(int bytes) {
    return Math.clamp(bytes / 8, 16 << 10, 1 << 20);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    checkOpen();
    readSteps.increment();
    share.recordUse(1);
    byte[] cached = shortLived.get(key);
    if (cached == null) {
      cached = isFrequentlyScanned(key) ? getFromTrees(key) : cache.get(key, openScans == 0);
    }
    if (cached != null) {
      hitsSinceMiss++;
      return KvEngine.isAbsent(cached) ? null : cached;
    }
    misses++;
    if (!reads.isNeeded()) {
      // While the pool is needed, prefetch() reports the hits.
      reads.recordCacheHits(hitsSinceMiss);
    }
    hitsSinceMiss = 0;
    byte[] stored = reads.read(engine, key);
    if (!isFrequentlyScanned(key) && openScans == 0) {
      share.recordMiss(stored == null ? 0 : repeatedMisses.bytesFor(key, stored.length));
      cacheClean(key, stored == null ? KvEngine.ABSENT : stored);
    }
    return stored;
  }

  @Override
  public void preload(List<byte[]> keys) {
    cache.preload(keys);
  }

  @Override
  public boolean readsAreSlow() {
    return reads.isNeeded();
  }

  @Override
  public CompletableFuture<?> prefetch(Supplier<List<byte[]>> keys) {
    checkOpen();
    if (!reads.isNeeded()) {
      return CompletableFuture.allOf();
    }
    List<byte[]> all = keys.get();
    List<byte[]> missing =
        all.stream().filter(key -> !cache.has(key) && engine.mayContain(key)).toList();
    reads.recordCacheHits(all.size() - missing.size());
    return reads.warm(engine, missing);
  }

  @Override
  public CompletableFuture<?> prefetchRanges(List<Range> ranges) {
    return reads.warmRanges(engine, ranges);
  }

  private void cacheClean(byte[] key, byte[] value) {
    if (!cache.putClean(key, value)) {
      releaseIfWritten();
      if (backgroundWrite == null) {
        // Records that were read also go into the active segment, which is full. Write its dirty
        // records back, however few, so that reads can be cached again.
        startBackgroundWrite();
      }
    }
  }

  private byte @Nullable [] getFromTrees(byte[] key) {
    byte[] value = tree.get(key);
    return value != null ? value : frozenTree.get(key);
  }

  @Override
  public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
    checkOpen();
    if (shortLived.mayHaveKeysFrom(from)) {
      shortLived.drain(this::buffer);
    }
    long tombstonesBefore = skippedTombstones();
    sparseRanges.scan(from, to, visitor);
    readSteps.add(1 + skippedTombstones() - tombstonesBefore);
  }

  @Override
  public void scanSeries(Runnable scans) {
    engine.scanSeries(scans);
  }

  @Override
  public long skippedTombstones() {
    return skippedTombstones + engine.skippedTombstones();
  }

  @Override
  public void recordFreedBytes(long bytes) {
    freedBytes += bytes;
    startDeferredWrite();
  }

  @Override
  public boolean hasDeferredWrite() {
    return isWriteBackDue() || share.isResizeDue();
  }

  private boolean isWriteBackDue() {
    return freedBytes >= FREED_BYTES_THRESHOLD
        || unwrittenRecords >= MAX_UNWRITTEN_RECORDS
        || Math.min(unwrittenRecords, misses) >= maxMisses()
        || flushCallback != null
        || !reclaimHandedOver.isDone();
  }

  private int maxMisses() {
    return batchesAndDeletes < MAX_UNWRITTEN_MISSES / 2 ? MAX_BATCHED_MISSES : MAX_UNWRITTEN_MISSES;
  }

  /** Starts a write-back that is due, unless it would have to wait for the previous one. */
  private void startDeferredWrite() {
    if (isWriteBackDue()) {
      releaseIfWritten();
      if (backgroundWrite == null) {
        startBackgroundWrite();
      }
    }
  }

  @Override
  public void finishDeferredWrite() {
    checkOpen(); // a resize would take the memory of the engine that has replaced this one
    if (startWriteUnlessDiskIsFull() != null && share.isResizeDue()) {
      try {
        resize();
      } catch (NoSpaceException _) {
        // The records are kept, and the resize stays due.
      }
    }
  }

  /** Lets a busy cache write most of its dirty records in the background before it is resized. */
  private void continueResize() {
    releaseIfWritten();
    if (backgroundWrite == null && isResizing) {
      resize();
    } else if (backgroundWrite == null) {
      isResizing = true;
      startBackgroundWrite();
    }
  }

  private void resize() {
    writeAll();
    isResizing = false;
    // From the next call on, the old memory may be another cache's.
    cache = new WriteBackCache(WriteBackCache.MIN_CAPACITY);
    int bytes = share.takeBytes();
    cache = new WriteBackCache(share.memory(bytes));
    shortLived = new ShortLivedRecords(bytes / SHORT_LIVED_DIVISOR);
  }

  /** Hands the buffered deletes to a background write first. Waits only for an earlier one. */
  @Override
  public void reclaimSpace() {
    checkOpen();
    BackgroundFlush write = startWriteUnlessDiskIsFull();
    if (write == null) {
      engine.reclaimSpace();
    } else {
      reclaimHandedOver = write.whenEnded(engine::reclaimSpace);
    }
  }

  private @Nullable BackgroundFlush startWriteUnlessDiskIsFull() {
    try {
      awaitBackgroundWrite();
      return startBackgroundWrite(/* checkpoint= */ null);
    } catch (NoSpaceException _) {
      return null; // the records are kept; the next write tries again, and reports the full disk
    }
  }

  @Override
  public Usage usage() {
    boolean isWaiting = !reclaimHandedOver.isDone(); // read first, or a handover could be missed
    Usage below = engine.usage();
    return new Usage(
        below.diskBytes(),
        isWaiting || below.reclaiming(),
        readSteps.sum(),
        below.writeStats(),
        below.stalls());
  }

  @Override
  public void write(KvWrites writes) {
    checkOpen();
    if (writes.isEmpty()) {
      return;
    }
    SizeCounter size = new SizeCounter();
    writes.replay(size);
    share.recordUse(size.bytes / BYTES_PER_LOOKUP);
    if (share.isResizeDue() && openScans == 0) {
      continueResize();
    }
    if (!cache.fitsInSegment(size.maxBytes())) {
      writeThrough(writes);
      return;
    }
    releaseIfWritten();
    if (!cache.hasCapacityFor(treeBytes + size.maxBytes())) {
      awaitBackgroundWrite();
      startBackgroundWrite();
      if (!cache.hasCapacityFor(size.maxBytes())) {
        awaitBackgroundWrite();
      }
    }
    List<byte[]> keys = new ArrayList<>(size.records);
    List<byte[]> values = new ArrayList<>(size.records);
    writes.replay((key, value) -> {
      boolean wasShortLived = shortLived.remove(key);
      // An absorbed write creates or deletes a short-lived record, and so need not be buffered.
      boolean isAbsorbed =
          KvEngine.isAbsent(value)
              ? wasShortLived || writes.isShortLived(key)
              : writes.isShortLived(key) && shortLived.offer(key, value);
      if (!isAbsorbed) {
        keys.add(key);
        values.add(value);
      }
    });
    cache.preload(keys);
    for (int i = 0; i < keys.size(); i++) {
      buffer(keys.get(i), values.get(i));
    }
    newBytes += writes.newBytes();
    batchesAndDeletes++;
    startDeferredWrite();
  }

  private void buffer(byte[] key, byte[] value) {
    unwrittenRecords++;
    batchesAndDeletes += KvEngine.isAbsent(value) ? 1 : 0;
    sparseRanges.onWrite(key, value);
    if (!isFrequentlyScanned(key)) {
      cache.put(key, value);
      return;
    }
    byte[] replaced = tree.put(key, value);
    treeBytes +=
        replaced == null
            ? TREE_ENTRY_BYTES + key.length + value.length
            : value.length - replaced.length;
  }

  /** Writes directly to the engine, after all earlier writes. */
  private void writeThrough(KvWrites writes) {
    writeAll();
    engine.write(writes);
    writes.replay((key, value) -> {
      cache.invalidate(key);
      sparseRanges.onWrite(key, value);
    });
  }

  @Override
  public void ingest(KvWrites sorted) {
    checkOpen();
    writeAll();
    engine.ingest(sorted);
    cache.clear();
    sparseRanges.clear();
  }

  @Override
  public long maxBatchBytes() {
    return engine.maxBatchBytes();
  }

  @Override
  public KvEngine openScratch() {
    return engine.openScratch();
  }

  @Override
  public void flush() {
    checkOpen();
    writeAll();
    engine.flush();
  }

  @Override
  public void flushAsync(Runnable onDurable) {
    pollFlush();
    releaseIfWritten();
    if (backgroundWrite != null && flushCallback == null) {
      // A background write is running, so leave this flush to the next one instead of waiting.
      flushCallback = onDurable;
      return;
    }
    awaitBackgroundWrite();
    flushCallback = onDurable;
    startBackgroundWrite();
  }

  @Override
  public void pollFlush() {
    checkOpen();
    engine.pollFlush();
  }

  @Override
  public void checkpoint(String directory) {
    checkOpen();
    writeAll();
    engine.checkpoint(directory);
  }

  /**
   * Takes the checkpoint at the end of a background write. The engine has exactly the present
   * content then, because no later write begins before that one has ended.
   */
  @Override
  public Runnable startCheckpoint(String directory) {
    checkOpen();
    awaitBackgroundWrite();
    return startBackgroundWrite(() -> engine.checkpoint(directory))::awaitCheckpoint;
  }

  /** Takes the snapshot at the end of a background write, like a checkpoint. */
  @Override
  public Snapshot snapshot() {
    checkOpen();
    awaitBackgroundWrite();
    CompletableFuture<Snapshot> taken = new CompletableFuture<>();
    return new PendingSnapshot(
        startBackgroundWrite(() -> taken.complete(engine.snapshot())), taken);
  }

  @Override
  public void install(String directory) {
    checkOpen();
    if (backgroundWrite != null) {
      engine.expedite();
      backgroundWrite.cancelOrAwait();
      // Kept for a retry, in case the install fails and the old content stays.
      backgroundWrite = backgroundWrite.retry();
    }
    engine.install(directory);
    backgroundWrite = null;
    flushCallback = null;
    cache.clear();
    shortLived.clear();
    sparseRanges.clear();
    freedBytes = 0;
    newBytes = 0;
    unwrittenRecords = 0;
    misses = 0;
    batchesAndDeletes = 0;
    tree = newTree();
    frozenTree = newTree();
    treeBytes = 0;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      if (backgroundWrite != null) {
        backgroundWrite.cancelOrAwait();
      }
      // A node may reopen a replica while it still refers to the closed one, and its heap has no
      // room for both caches.
      backgroundWrite = null;
      cache = new WriteBackCache(WriteBackCache.MIN_CAPACITY);
      tree = newTree();
      frozenTree = newTree();
      shortLived.clear();
      share.giveBack();
      engine.close();
    }
  }

  private void startBackgroundWrite() {
    var _ = startBackgroundWrite(/* checkpoint= */ null);
  }

  /** Freezes the dirty records and starts their background write. No other may be in progress. */
  private BackgroundFlush startBackgroundWrite(@Nullable Runnable checkpoint) {
    shortLived.drain(this::buffer);
    DirtySegment segment = cache.freeze();
    frozenTree = tree;
    tree = newTree();
    treeBytes = 0;
    BackgroundFlush started =
        new BackgroundFlush(
            engine,
            new FrozenWrites(segment, frozenTree, newBytes, unwrittenRecords),
            freedBytes,
            flushCallback,
            checkpoint);
    backgroundWrite = started;
    unwrittenRecords = 0;
    misses = 0;
    batchesAndDeletes = 0;
    newBytes = 0;
    freedBytes = 0;
    flushCallback = null;
    executor.execute(started);
    return started;
  }

  /** Releases the frozen records if their write has ended, or throws its exception. */
  private void releaseIfWritten() {
    if (backgroundWrite != null && backgroundWrite.isDone()) {
      awaitBackgroundWrite();
    }
  }

  /**
   * Waits for the background write. If the disk is full, throws {@link NoSpaceException}, and keeps
   * the write for a retry.
   */
  private void awaitBackgroundWrite() {
    if (backgroundWrite == null) {
      return;
    }
    try {
      backgroundWrite.await();
    } catch (NoSpaceException e) {
      backgroundWrite = backgroundWrite.retry();
      throw e;
    }
    backgroundWrite = null;
    cache.release();
    frozenTree = newTree();
  }

  private void writeAll() {
    engine.expedite(); // each caller goes on to wait for the engine
    awaitBackgroundWrite();
    if (cache.hasDirtyRecords() || !tree.isEmpty() || !shortLived.isEmpty()) {
      startBackgroundWrite();
      awaitBackgroundWrite();
    }
  }

  private boolean isFrequentlyScanned(byte[] key) {
    return CacheRecord.prefix(key) >= scannedPrefix;
  }

  private static NavigableMap<byte[], byte[]> newTree() {
    return new TreeMap<>(Arrays::compareUnsigned);
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the store is closed");
    }
  }

  /** A merged view of the trees, the cache and the underlying engine. */
  private final class Layers implements SparseRanges.Source {
    @Override
    public byte @Nullable [] get(byte[] key) {
      return WriteBackEngine.this.get(key);
    }

    @Override
    public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
      Consumer<Visitor> stored = above -> engine.scan(from, to, above);
      Consumer<Visitor> cached = overlay(cache.dirtyRecords(from, to), stored);
      Consumer<Visitor> frozen =
          overlay(MergingIterator.range(frozenTree, from, to).entrySet().iterator(), cached);
      openScans++;
      try {
        overlay(MergingIterator.range(tree, from, to).entrySet().iterator(), frozen)
            .accept((key, value) -> {
              readSteps.increment();
              return visitor.visit(key, value);
            });
      } finally {
        openScans--;
      }
    }

    private Consumer<Visitor> overlay(
        Iterator<Map.Entry<byte[], byte[]>> upper, Consumer<Visitor> lower) {
      return visitor -> MergingIterator.scan(upper, lower, visitor, () -> skippedTombstones++);
    }

    @Override
    public long skippedTombstoneCount() {
      return WriteBackEngine.this.skippedTombstones();
    }
  }

  private static final class SizeCounter implements BiConsumer<byte[], byte[]> {
    private long bytes;
    private int records;

    long maxBytes() {
      return WriteBackCache.maxBytes(records, bytes) + (long) records * TREE_ENTRY_BYTES;
    }

    @Override
    public void accept(byte[] key, byte[] value) {
      bytes += key.length + value.length;
      records++;
    }
  }
}
