package dev.flotilla.kv.engine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;
import org.rocksdb.TableProperties;

/**
 * Reclaims the disk space of deleted and overwritten records by manually compacting a RocksDB
 * instance. RocksDB compacts only when writes fill a level, so after the last delete it would keep
 * the space forever.
 *
 * <p>The whole database is compacted when about a third of it may be garbage. That limits disk
 * usage to one and a half times the live data, and the work to three times what was written or
 * deleted. New records create no garbage, so a bulk load triggers no full compaction, and
 * incremental backups can keep reusing their files. Thread-safe.
 */
final class RocksDbReclaimer implements AutoCloseable {
  private static final int GARBAGE_DIVISOR = 3;
  private static final long MIN_GARBAGE_BYTES = 1 << 20;

  /**
   * For this many runs after a full compaction, about four minutes, a little overwritten data
   * starts no further one. Otherwise a small, busy database would be rewritten after every flush.
   */
  static final int COOLDOWN_RUNS = 20;

  /** A large database waits about a minute after it opens, because a restart needs the cores. */
  static final int STARTUP_RUNS = 5;

  /**
   * While clients are delayed, a large database waits for so many runs, about five minutes. Even a
   * slow compaction ends by deleting its inputs, during which a disk may stall.
   */
  static final int MAX_POSTPONED_RUNS = 25;

  private static final long MAX_COOLDOWN_GARBAGE_BYTES = 128 << 20;

  /** The approximate maximum that a compaction writes before RocksDB deletes its input files. */
  private static final long MAX_STEP_BYTES = 512L << 20;

  /**
   * A file system that discards freed blocks delays every fsync meanwhile, so obsolete files are
   * deleted at this rate. A large database raises it, to keep up with its compactions.
   */
  private static final long DELETED_BYTES_PER_SECOND = 64 << 20;

  /** How long a full compaction yields to clients. An operator waits for a requested one. */
  private static final Duration YIELD_TIME = Duration.ofMinutes(10);

  private static final Duration REQUESTED_YIELD_TIME = Duration.ofSeconds(30);

  private static final int SECONDS_TO_DELETE_ALL = 30;
  private static final long DELETION_POLL_NANOS = 50_000_000L;
  private static final int MAX_DELETION_POLLS = 200;

  /** A smaller database deletes at once, because RocksDB starts a thread for each paced one. */
  static final long MIN_PACED_BYTES = 16 << 20;

  private final RocksDB db;
  final SstFileManager files;
  private final Path directory;
  private final CompactRangeOptions options =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setAllowWriteStall(true)
          // Without this option, a file that is merely moved to the last level keeps its
          // tombstones.
          .setBottommostLevelCompaction(
              CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)
          .setCanceled(false);

  private final AtomicLong freedBytes = new AtomicLong();
  private final AtomicLong receivedBytes = new AtomicLong();

  /** The bytes written since the last full compaction. */
  private final AtomicLong recentBytes = new AtomicLong();

  /** The portion of {@code recentBytes} that may have overwritten records. */
  private final AtomicLong replacingBytes = new AtomicLong();

  private final AtomicLong requests = new AtomicLong();

  /** The intervals of the {@link TableWriteRate} in which the running compaction may yield. */
  private final AtomicInteger yieldsLeft = new AtomicInteger();

  private final AtomicBoolean closed = new AtomicBoolean();

  /** Held while the database is used, so that it is not closed meanwhile. */
  private final ReentrantLock lock = new ReentrantLock();

  private int startupRunsLeft;
  private int cooldownRunsLeft;
  private int postponedRuns;
  private volatile int level0Files;
  private volatile long completedRequests;
  private volatile long diskBytes;
  private volatile KvEngine.WriteStats writeStats = KvEngine.WriteStats.NONE;

  RocksDbReclaimer(RocksDB db, SstFileManager files, Path directory) throws RocksDBException {
    this.files = files;
    this.db = db;
    this.directory = directory;
    // The space freed before startup is unknown, so assume a large record per tombstone.
    long tombstones = 0;
    long recordBytes = 0;
    // Right after opening, the counts in LiveFileMetaData are zero for all but the first few files.
    for (TableProperties table : db.getPropertiesOfAllTables().values()) {
      tombstones += table.getNumDeletions();
      recordBytes = Math.max(recordBytes, table.getDataSize() / Math.max(1, table.getNumEntries()));
    }
    List<Long> levels = levelBytes();
    diskBytes = size(levels);
    startupRunsLeft = diskBytes >= MIN_PACED_BYTES ? STARTUP_RUNS : 0;
    freedBytes.set(Math.min(diskBytes, tombstones * recordBytes));
    recentBytes.set(bytesAboveLastLevel(levels));
    replacingBytes.set(recentBytes.get());
  }

  /** Records a write of {@code bytes}, of which {@code newBytes} overwrite nothing. */
  void recordWrite(long bytes, long newBytes) throws RocksDBException {
    level0Files = Integer.parseInt(db.getProperty("rocksdb.num-files-at-level0"));
    receivedBytes.addAndGet(bytes);
    recentBytes.addAndGet(bytes);
    replacingBytes.addAndGet(Math.max(0, bytes - newBytes));
  }

  void recordFreedBytes(long bytes) {
    freedBytes.addAndGet(bytes);
  }

  /** Requests a compaction, however little space it would reclaim. */
  void requestCompaction() {
    requests.incrementAndGet();
  }

  boolean isCompactionRequested() {
    return completedRequests < requests.get();
  }

  /** Returns the size of the SST files as of the last {@link #run}. */
  long diskBytes() {
    return diskBytes;
  }

  /** Returns the write statistics as of the last {@link #run}. */
  KvEngine.WriteStats writeStats() {
    return writeStats;
  }

  /** Compacts if that was requested or is worth it. Blocks until the compaction has ended. */
  void run(boolean areClientsDelayed) {
    lock.lock();
    try {
      if (!closed.get()) {
        compactIfDue(areClientsDelayed);
        writeStats = new KvEngine.WriteStats(receivedBytes.get(), writtenBytes());
      }
    } catch (RocksDBException | IOException e) {
      if (!closed.get()) {
        throw new UncheckedIOException(
            new IOException("cannot compact " + directory + ": " + e, e));
      }
    } finally {
      lock.unlock();
    }
  }

  private void compactIfDue(boolean areClientsDelayed) throws RocksDBException, IOException {
    long seenRequests = requests.get();
    long freed = freedBytes.get();
    long recent = recentBytes.get();
    long replacing = replacingBytes.get();
    List<Long> levels = levelBytes();
    diskBytes = size(levels);
    paceDeletions();
    // The written bytes are counted before compression, and diskBytes after it. So estimate the
    // garbage by applying the overwriting fraction of the writes to diskBytes.
    double share = (double) replacing / Math.max(1, recent);
    long replaced = Math.min(bytesAboveLastLevel(levels), (long) (share * diskBytes));
    if (cooldownRunsLeft > 0) {
      cooldownRunsLeft--;
      boolean canWait = replaced < MAX_COOLDOWN_GARBAGE_BYTES && hasSpaceFor(MAX_STEP_BYTES);
      replaced = canWait ? 0 : replaced;
    }
    boolean worthIt = freed + replaced >= Math.max(MIN_GARBAGE_BYTES, diskBytes / GARBAGE_DIVISOR);
    if (startupRunsLeft > 0) {
      startupRunsLeft--;
      worthIt &= !hasSpaceFor(MAX_STEP_BYTES);
    }
    boolean mayWait = worthIt && diskBytes >= MIN_PACED_BYTES && hasRoom();
    if (mayWait && areClientsDelayed && postponedRuns < MAX_POSTPONED_RUNS) {
      postponedRuns++;
      worthIt = false;
    }
    if ((worthIt || seenRequests > completedRequests) && hasSpaceFor(diskBytes - freed)) {
      compact();
      awaitDeletions();
      freedBytes.addAndGet(-freed);
      recentBytes.addAndGet(-recent);
      replacingBytes.addAndGet(-replacing);
      diskBytes = size(levelBytes());
      completedRequests = seenRequests;
      cooldownRunsLeft = COOLDOWN_RUNS;
      postponedRuns = 0;
    }
  }

  private void compact() throws RocksDBException {
    Duration yieldTime = isCompactionRequested() ? REQUESTED_YIELD_TIME : YIELD_TIME;
    yieldsLeft.set((int) yieldTime.dividedBy(TableWriteRate.INTERVAL));
    try {
      db.compactRange(db.getDefaultColumnFamily(), null, null, options);
    } finally {
      yieldsLeft.set(0);
    }
  }

  /** Ends an interval, and returns whether a full compaction is running that may still yield. */
  boolean takeYield() {
    return yieldsLeft.getAndUpdate(left -> Math.max(0, left - 1)) > 0 && hasRoom();
  }

  /** Returns whether level 0 was halfway to stalling writes at the last write. */
  boolean isBehind() {
    return level0Files >= RocksDatabase.LEVEL_0_STOP / 2;
  }

  /** Returns whether any compaction would fit on the disk. */
  boolean hasRoom() {
    return directory.toFile().getUsableSpace() > diskBytes + 2 * MAX_STEP_BYTES;
  }

  private void paceDeletions() {
    files.setDeleteRateBytesPerSecond(
        hasRoom() && diskBytes >= MIN_PACED_BYTES && !isCompactionRequested()
            ? Math.max(DELETED_BYTES_PER_SECOND, diskBytes / SECONDS_TO_DELETE_ALL)
            : 0);
  }

  /** Waits for a compaction's inputs to be deleted, because the next one counts on their space. */
  private void awaitDeletions() {
    for (int left = MAX_DELETION_POLLS;
        left > 0
            && !closed.get()
            && files.getTrackedFiles().keySet().stream().anyMatch(name -> name.endsWith(".trash"));
        left--) {
      LockSupport.parkNanos(DELETION_POLL_NANOS);
    }
  }

  /** Returns the size of the files above the last level. Only their records can hide older ones. */
  private static long bytesAboveLastLevel(List<Long> levels) {
    return size(levels.size() > 1 ? levels.subList(0, levels.size() - 1) : levels);
  }

  /**
   * Returns the size of each level, up to the last that has files. The list of live files would
   * bring the first and the last key of each into the heap, and a key may have megabytes.
   */
  private List<Long> levelBytes() throws RocksDBException {
    Map<String, String> stats = db.getMapProperty("rocksdb.cfstats");
    List<Long> levels = new ArrayList<>();
    for (int level = 0; level < RocksDatabase.LEVELS; level++) {
      String bytes = stats.getOrDefault("compaction.L" + level + ".SizeBytes", "0");
      levels.add(Long.parseLong(bytes.replaceFirst("\\D.*", ""))); // it has decimals
    }
    while (!levels.isEmpty() && levels.getLast() == 0) {
      levels.removeLast();
    }
    return levels;
  }

  private long writtenBytes() throws RocksDBException {
    String gibibytes = db.getMapProperty("rocksdb.cfstats").get("compaction.Sum.WriteGB");
    // The C library prints the number with the decimal separator of the process's locale.
    return gibibytes == null
        ? 0
        : (long) (Double.parseDouble(gibibytes.replaceFirst("\\D+", ".")) * (1L << 30));
  }

  /** Returns whether the disk has space for a compaction. Filling it would stop all writes. */
  private boolean hasSpaceFor(long liveBytes) throws IOException {
    return Files.getFileStore(directory).getUsableSpace()
        > Math.clamp(liveBytes, MIN_GARBAGE_BYTES, MAX_STEP_BYTES);
  }

  private static long size(List<Long> levels) {
    return levels.stream().mapToLong(Long::longValue).sum();
  }

  /** Cancels a running compaction and waits for its end. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      options.setCanceled(true);
      lock.lock();
      try {
        options.close();
      } finally {
        lock.unlock();
      }
    }
  }
}
