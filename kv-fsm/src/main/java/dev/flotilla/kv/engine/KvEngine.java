package dev.flotilla.kv.engine;

import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The storage engine below a state machine: an ordered store of byte strings, whose keys are
 * compared as unsigned bytes. Not thread-safe.
 *
 * <p>Writes are atomic but not durable. After a crash the store is in the state after some {@link
 * #write}, at or after the last {@link #flush}, and never contains part of a write (H36 in
 * docs/internals/hazards.md). The caller replays lost writes.
 *
 * <p>Every method throws {@link EngineException} if the storage fails, and the engine is unusable
 * until it is opened again. A write stall only makes calls wait. If the disk is merely full, a
 * write or an install throws {@link dev.flotilla.raft.fsm.NoSpaceException}: nothing has changed,
 * and reads still work. Neither the engine nor the caller may modify arrays that were passed or
 * returned.
 */
public interface KvEngine extends AutoCloseable {
  /** The sentinel value of a key that is deleted or known to be absent. Reads never return it. */
  byte[] ABSENT = new byte[0];

  /** Compares with {@link #ABSENT} by identity, because a real value may be empty. */
  @SuppressWarnings("ReferenceEquality")
  static boolean isAbsent(byte[] value) {
    return value == ABSENT;
  }

  /** Receives entries in the order of their keys. */
  @FunctionalInterface
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(byte[] key, byte[] value);
  }

  /** Returns the key's value, or null if the key is absent. */
  byte @Nullable [] get(byte[] key);

  /** Returns false if the engine knows without a read that the key is absent. */
  default boolean mayContain(byte[] key) {
    return true;
  }

  /**
   * Loads a record into the engine's cache, and returns the value's size, or 0 if it is absent or
   * unknown. Any thread may call this at any time, even after {@link #close}. Errors are ignored,
   * because {@link #get} meets them again.
   */
  default int warm(byte[] key) {
    return 0;
  }

  /** Hints that the caller is about to read these keys, so that their memory loads can overlap. */
  default void preload(List<byte[]> keys) {}

  /** The keys in {@code [from, to)}. */
  record Range(byte[] from, byte[] to) {}

  /** Does what {@link #warm} does for the start of a range, and returns the bytes loaded. */
  default int warmRange(Range range, int maxBytes) {
    return 0;
  }

  /** Like {@link #prefetch}, for ranges that will be scanned soon and are probably not cached. */
  default CompletableFuture<?> prefetchRanges(List<Range> ranges) {
    return CompletableFuture.allOf();
  }

  /** Returns whether {@link #prefetch} does anything. May be called from any thread. */
  default boolean readsAreSlow() {
    return false;
  }

  /**
   * Starts loading records that will be read soon, which changes no result.
   *
   * @param keys is called only if {@linkplain #readsAreSlow reads are slow}
   * @return a future that completes on any thread, when the records can be read without waiting
   */
  default CompletableFuture<?> prefetch(Supplier<List<byte[]>> keys) {
    return CompletableFuture.allOf();
  }

  /**
   * Visits the entries in {@code [from, to)} until the visitor returns false. The visitor must not
   * write to the engine. A null {@code to} means no bound, but callers should pass the tightest
   * known one, because finding the next entry may require skipping all tombstones up to it.
   */
  void scan(byte[] from, byte @Nullable [] to, Visitor visitor);

  /** Visits entries from a key (inclusive) on, until the visitor returns false. */
  default void scan(byte[] from, Visitor visitor) {
    scan(from, null, visitor);
  }

  /**
   * Runs a series of scans, which are cheaper if each begins after the previous one. The results
   * are the same as for separate scans. The series must not write or start another series.
   */
  default void scanSeries(Runnable scans) {
    scans.run();
  }

  /** Returns the number of tombstones that scans have skipped. A visitor may call this. */
  default long skippedTombstones() {
    return 0;
  }

  /**
   * Reports that earlier writes have freed about this many bytes by deleting or shrinking records.
   * A tombstone alone does not show how much space a compaction would reclaim.
   */
  default void recordFreedBytes(long bytes) {}

  /** Starts to reclaim the disk space of all deleted and overwritten records. */
  default void reclaimSpace() {}

  /**
   * Lets background writes run at full speed for a moment, because the caller will wait for one.
   */
  default void expedite() {}

  /** Returns the engine's statistics. May be called from any thread. */
  default Usage usage() {
    return new Usage(0, /* reclaiming= */ false, 0, WriteStats.NONE, Stalls.NONE);
  }

  /**
   * The statistics of an engine.
   *
   * @param diskBytes the size of the engine's table files
   * @param reclaiming whether the work of {@link #reclaimSpace} is unfinished
   * @param readSteps the number of records and tombstones that reads have visited since startup
   */
  record Usage(
      long diskBytes, boolean reclaiming, long readSteps, WriteStats writeStats, Stalls stalls) {}

  /**
   * The write statistics since the store was opened or a checkpoint was installed.
   *
   * @param receivedBytes the size of the records written to the on-disk store
   * @param writtenBytes the size of the table files that flushes and compactions have produced. The
   *     ratio to {@code receivedBytes} is the write amplification
   */
  record WriteStats(long receivedBytes, long writtenBytes) {
    static final WriteStats NONE = new WriteStats(0, 0);
  }

  /**
   * The times that a write had to wait for a flush or a compaction, the present one included.
   *
   * @param recentNanos the part of {@code totalNanos} in the last 30 seconds
   */
  record Stalls(long count, long totalNanos, long recentNanos) {
    static final Stalls NONE = new Stalls(0, 0, 0);
  }

  /** Applies all operations atomically. */
  void write(KvWrites writes);

  /** Like {@link #write}, for a batch of any size. Its keys are distinct, and in order. */
  default void ingest(KvWrites sorted) {
    write(sorted);
  }

  /**
   * Returns how much heap the caller's next batch may take. The rest of a larger one belongs in a
   * {@linkplain #openScratch scratch store}. An engine that keeps its data in the heap has none.
   */
  default long maxBatchBytes() {
    return Long.MAX_VALUE;
  }

  /** Opens an empty store on the same disk, which is deleted when it is closed or after a crash. */
  default KvEngine openScratch() {
    throw new UnsupportedOperationException("this engine holds a batch of any size in the heap");
  }

  /** Returns whether a write to the disk was put off until the next {@link #write}. */
  default boolean hasDeferredWrite() {
    return false;
  }

  /** Starts that write now, which may have to wait for the previous one. */
  default void finishDeferredWrite() {}

  /** Returns when all writes so far are durable. */
  void flush();

  /**
   * Makes all previous writes durable, without blocking if possible. {@code onDurable} is then
   * called on an arbitrary thread, at the latest by {@link #pollFlush}. It is not called if the
   * disk is full.
   */
  default void flushAsync(Runnable onDurable) {
    flush();
    onDurable.run();
  }

  /** Calls the callback of {@link #flushAsync} if its flush has ended unnoticed. Thread-safe. */
  default void pollFlush() {}

  /**
   * Writes the current content into an existing, empty directory on the node's disk. On return, the
   * files and their directory entries are durable. No subdirectories are created.
   */
  void checkpoint(String directory);

  /**
   * Fixes the content of a {@linkplain #checkpoint checkpoint}, and returns a task for any thread
   * that waits until its files are written.
   */
  default Runnable startCheckpoint(String directory) {
    checkpoint(directory);
    return () -> {};
  }

  /**
   * Durably replaces the whole content with a checkpoint. The checkpoint's files are kept, and
   * other files in the directory are ignored. After a crash the store has either the old or the new
   * content, and the call can be repeated.
   *
   * @throws EngineException if the disk fails, or if the checkpoint is corrupt, in which case the
   *     old content is kept
   */
  void install(String directory);

  /** The content of an engine at one moment. It keeps the disk space of what changes later. */
  interface Snapshot extends AutoCloseable {
    /**
     * Waits until the snapshot can be read. Returns false if it is lost, as after an {@link
     * #install} or on a full disk.
     */
    default boolean awaitReadable() {
      return true;
    }

    /** Returns a future that completes once {@link #awaitReadable} would return at once. */
    default CompletableFuture<?> whenTaken() {
      return CompletableFuture.allOf();
    }

    byte @Nullable [] get(byte[] key);

    /** Visits {@code [from, to)} until the visitor returns false. The visitor may read. */
    void scan(byte[] from, byte[] to, Visitor visitor);

    @Override
    default void close() {}
  }

  /**
   * Takes a snapshot, by default as a copy in the heap.
   *
   * @throws dev.flotilla.raft.fsm.NoSpaceException if that needs a write, and the disk is full
   */
  default Snapshot snapshot() {
    NavigableMap<byte[], byte[]> copy = new TreeMap<>(Arrays::compareUnsigned);
    scan(
        new byte[0],
        (key, value) -> {
          copy.put(key, value);
          return true;
        });
    return new LayeredSnapshot(copy, null);
  }

  /** Releases memory and files without flushing, so that the next start is as after a crash. */
  @Override
  void close();

  /** A batch of puts and deletes that take effect atomically, in order. */
  interface KvWrites {

    boolean isEmpty();

    /**
     * Passes keys and values to the sink in order; {@link KvEngine#ABSENT} deletes its key. May be
     * called repeatedly, with the same result.
     */
    void replay(BiConsumer<byte[], byte[]> sink);

    /** Returns how many writes a cache has merged into these records, or 0 without one. */
    default long mergedWrites() {
      return 0;
    }

    /** Returns the size of the records known to overwrite nothing, which create no garbage. */
    default long newBytes() {
      return 0;
    }

    /**
     * Returns whether the key, the very array that {@link #replay} passed to the sink, is new to
     * the engine and will probably be deleted soon.
     */
    default boolean isShortLived(byte[] key) {
      return false;
    }
  }
}
