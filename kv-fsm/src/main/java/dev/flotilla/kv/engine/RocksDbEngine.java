package dev.flotilla.kv.engine;

import dev.flotilla.kv.engine.KvEngine.KvWrites;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.raft.env.StorageError;
import dev.flotilla.raft.fsm.NoSpaceException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The production storage engine, based on RocksDB. Installing a checkpoint creates a new generation
 * (a database in a separate subdirectory) and switches to it atomically. One thread may write or
 * take a checkpoint while another reads; all other methods need exclusive access.
 */
public final class RocksDbEngine implements KvEngine {
  private static final Logger LOG = LoggerFactory.getLogger(RocksDbEngine.class);

  /** Immutable files, which checkpoints and databases share by hard links. */
  private static final Pattern TABLE_FILE = Pattern.compile("[0-9]+\\.(sst|blob)");

  /**
   * The other files of a database. A Raft snapshot's directory also has a file named just MANIFEST,
   * which is not RocksDB's and must not match.
   */
  private static final Pattern OTHER_FILE =
      Pattern.compile("CURRENT|IDENTITY|MANIFEST-[0-9]+|OPTIONS-[0-9]+|[0-9]+\\.log");

  /** Pause between two attempts of a write that waits for a flush or compaction. */
  private static final long STALL_NANOS = 1_000_000L;

  private static final long MAX_BATCH_BYTES =
      maxBatchBytes(Runtime.getRuntime().maxMemory(), Runtime.getRuntime().availableProcessors());

  private final Path root;
  private final String directory;
  private final RocksDbResources resources;
  private final boolean isScratch;
  private final EngineDirectory generations;
  private final int staggerIndex;
  private final WriteStalls stalls = new WriteStalls(System::nanoTime);
  private final RocksDbSpaceProbe spaceProbe;
  private volatile RocksDatabase database;
  private long skippedTombstones;
  private boolean closed;
  private long scratchStores;

  /** The open snapshots, which must be released before their database is closed. */
  private final Set<RocksDbSnapshot> snapshots = ConcurrentHashMap.newKeySet();

  /** The number of completed writes. */
  private final AtomicLong writeCount = new AtomicLong();

  private boolean inSeries;

  /** The iterator shared by the scans of the current {@link #scanSeries} call, or null. */
  private @Nullable RocksDbSharedIterator shared;

  private long writeCountAtIteratorOpen;

  /** Opens a store that has no other replicas. */
  public RocksDbEngine(Path root, String directory, RocksDbResources resources) {
    this(root, directory, resources, 0);
  }

  /**
   * Opens the store in a directory, or creates an empty store.
   *
   * @param root the node's data directory
   * @param directory the store's directory, relative to {@code root}
   * @param staggerIndex a number from 0 to 4. Replicas of a group with different numbers compact at
   *     different times
   */
  public RocksDbEngine(Path root, String directory, RocksDbResources resources, int staggerIndex) {
    this(root, directory, resources, staggerIndex, /* isScratch= */ false);
  }

  private RocksDbEngine(
      Path root,
      String directory,
      RocksDbResources resources,
      int staggerIndex,
      boolean isScratch) {
    this.isScratch = isScratch;
    this.staggerIndex = staggerIndex;
    this.root = root;
    this.directory = directory;
    this.resources = resources;
    spaceProbe =
        new RocksDbSpaceProbe(
            root.resolve(directory).resolve("probe"),
            resources.options().memtableBytesPerEngine(),
            System::nanoTime);
    try {
      generations = new EngineDirectory(root.resolve(directory));
      Path active = generations.active();
      generations.clean(active);
      if (active != null) {
        database = RocksDatabase.openExisting(active, resources, staggerIndex);
      } else {
        Path first = generations.beginFirstGeneration();
        database = RocksDatabase.create(first, resources, staggerIndex);
        activate(first);
      }
    } catch (IOException | RocksDBException e) {
      throw failed("cannot open the store", e);
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    checkOpen();
    if (!mayContain(key)) {
      return null;
    }
    try {
      byte[] value = database.db.get(database.readOptions, key);
      if (value == null) {
        database.keys.recordAbsent();
      }
      return value;
    } catch (RocksDBException e) {
      throw failed("cannot read", e);
    }
  }

  @Override
  public boolean mayContain(byte[] key) {
    return database.keys.mayContain(key);
  }

  @Override
  public int warm(byte[] key) {
    return database.warm(key);
  }

  @Override
  public int warmRange(Range range, int maxBytes) {
    return database.warmRange(range, maxBytes);
  }

  @Override
  public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
    checkOpen();
    if (to != null && Arrays.compareUnsigned(from, to) >= 0) {
      return;
    }
    try {
      byte[] resumeKey = inSeries && to != null ? sharedIterator().scan(from, to, visitor) : from;
      if (resumeKey != null) {
        scanWithNewIterator(resumeKey, to, visitor);
      }
    } catch (RocksDBException e) {
      throw failed("cannot scan", e);
    }
  }

  private void scanWithNewIterator(byte[] from, byte @Nullable [] to, Visitor visitor)
      throws RocksDBException {
    // RocksDB's performance counters are enabled per thread.
    database.db.setPerfLevel(PerfLevel.ENABLE_COUNT);
    try (PerfContext counters = database.db.getPerfContext();
        Slice bound = to == null ? null : new Slice(to);
        ReadOptions options =
            bound == null ? new ReadOptions() : new ReadOptions().setIterateUpperBound(bound);
        RocksIterator iterator = database.db.newIterator(options)) {
      long offset = skippedTombstones - counters.getInternalDeleteSkippedCount();
      iterator.seek(from);
      while (true) {
        skippedTombstones = offset + counters.getInternalDeleteSkippedCount();
        if (!iterator.isValid() || !visitor.visit(iterator.key(), iterator.value())) {
          break;
        }
        iterator.next();
      }
      iterator.status();
    }
  }

  /** Runs a series of scans, which share one iterator where possible. */
  @Override
  public void scanSeries(Runnable scans) {
    inSeries = true;
    try {
      scans.run();
    } finally {
      inSeries = false;
      closeSharedIterator();
    }
  }

  /** Recreates the iterator if another thread has written since, as a scan must see that. */
  private RocksDbSharedIterator sharedIterator() {
    long writes = writeCount.get();
    if (shared == null || writes != writeCountAtIteratorOpen) {
      closeSharedIterator();
      shared = new RocksDbSharedIterator(database.db);
      writeCountAtIteratorOpen = writes;
    }
    return shared;
  }

  private void closeSharedIterator() {
    if (shared != null) {
      shared.close();
      shared = null;
    }
  }

  @Override
  public long skippedTombstones() {
    return skippedTombstones;
  }

  @Override
  public void recordFreedBytes(long bytes) {
    database.reclaimer.recordFreedBytes(bytes);
  }

  @Override
  public void expedite() {
    resources.writeRate.lift();
  }

  @Override
  public void reclaimSpace() {
    database.reclaimer.requestCompaction();
  }

  @Override
  public Usage usage() {
    RocksDbReclaimer reclaimer = database.reclaimer;
    // This class does not count read steps (0). A caching engine that wraps it supplies them.
    return new Usage(
        reclaimer.diskBytes(),
        reclaimer.isCompactionRequested(),
        0,
        reclaimer.writeStats(),
        stalls.stats());
  }

  @Override
  public void write(KvWrites writes) {
    checkOpen();
    if (writes.isEmpty()) {
      return;
    }
    // A new batch for each call, because a batch never shrinks its buffer.
    try (WriteBatch target = new WriteBatch()) {
      database.keys.startIfDue(database.reclaimer.diskBytes());
      writes.replay((key, value) -> add(target, key, value));
      database.keys.continueScan(target.count(), target.getDataSize());
      long records = Math.max(target.count(), writes.mergedWrites());
      WriteOptions options = database.nextWriteOptions(!isScratch, records, target.getDataSize());
      callAfterStall(() -> database.db.write(options, target));
      spaceProbe.onWritten();
      writeCount.incrementAndGet();
      database.reclaimer.recordWrite(target.getDataSize(), writes.newBytes());
    } catch (RocksDBException e) {
      throw noSpaceOr(failed("cannot write", e));
    }
  }

  @Override
  public void ingest(KvWrites sorted) {
    String tables = directory + "/ingest";
    database.keys.clear();
    try {
      flush(); // RocksDB would do that too, but wait for ever on a full disk
      ingest(sorted, root.resolve(tables));
    } catch (EngineException e) {
      throw noSpaceOr(e);
    } finally {
      deleteScratch(tables);
    }
  }

  private void ingest(KvWrites sorted, Path tables) {
    try (RocksDbIngestion ingestion = new RocksDbIngestion(database.options, tables)) {
      Files.createDirectories(tables);
      long bytes = ingestion.run(database.db, sorted);
      spaceProbe.onWritten();
      writeCount.incrementAndGet();
      database.reclaimer.recordWrite(bytes, /* newBytes= */ 0);
    } catch (IOException | RocksDBException e) {
      throw failed("cannot ingest", e, String.valueOf(e.getMessage()).contains(tables.toString()));
    }
  }

  @Override
  public long maxBatchBytes() {
    return MAX_BATCH_BYTES;
  }

  /**
   * A node applies a batch on each core at once, and on at least four threads. The batches share a
   * quarter of the heap, because each group also holds its entries and results.
   */
  public static long maxBatchBytes(long heapBytes, int cores) {
    return Math.clamp(heapBytes / 4 / Math.clamp(cores, 4, 32), 8 << 20, 128 << 20);
  }

  /** The next start deletes what a crash leaves, as it does all but the active generation. */
  @Override
  public KvEngine openScratch() {
    String name = directory + "/spill-" + ++scratchStores;
    try {
      return new RocksDbEngine(root, name, resources, 0, /* isScratch= */ true);
    } catch (EngineException e) {
      deleteScratch(name);
      throw noSpaceOr(e);
    }
  }

  private void deleteScratch(String name) {
    try {
      FileTree.delete(root.resolve(name));
    } catch (IOException e) {
      LOG.warn("cannot delete {} before the next start: {}", name, e.toString());
    }
  }

  /**
   * Reports a failure that has changed nothing, so that the caller can try again on a full disk.
   */
  private RuntimeException noSpaceOr(EngineException failure) {
    if (failure.error() != StorageError.DISK_FULL) {
      return failure;
    }
    return spaceProbe.isRefusalOutdated()
        ? new EngineException(
            describe("writes have not resumed after a full disk"), StorageError.TRANSIENT, failure)
        : new NoSpaceException(describe("no room to write"), failure);
  }

  /** Returns whether one of RocksDB's own compactions is due or running. */
  boolean isCompacting() throws RocksDBException {
    return database.db.getLongProperty("rocksdb.compaction-pending") > 0
        || database.db.getLongProperty("rocksdb.num-running-compactions") > 0;
  }

  private interface Call {
    void run() throws RocksDBException;
  }

  /** Waits for flushes and compactions to catch up. If one fails, the next attempt throws. */
  private void callAfterStall(Call call) throws RocksDBException {
    try {
      while (true) {
        try {
          call.run();
          return;
        } catch (RocksDBException e) {
          if (RocksDbErrors.classify(e) != StorageError.STALL) {
            throw e;
          }
          if (database.lacksSpaceToCompact()) {
            throw new NoSpaceException(describe("no room to compact"), e);
          }
        }
        stalls.begin();
        expedite();
        LockSupport.parkNanos(STALL_NANOS);
      }
    } finally {
      stalls.end();
    }
  }

  /** Returns the database, for tests. */
  RocksDatabase database() {
    return database;
  }

  @Override
  public void flush() {
    checkOpen();
    try {
      callAfterStall(database::flush);
    } catch (RocksDBException e) {
      throw failed("cannot flush", e);
    }
  }

  @Override
  public void flushAsync(Runnable onDurable) {
    checkOpen();
    try {
      if (database.isFlushing()) {
        // This flush waits for the previous one, and the next write for this one.
        stalls.begin();
        expedite();
      }
      callAfterStall(() -> database.flushAsync(onDurable));
    } catch (RocksDBException e) {
      throw failed("cannot flush", e);
    }
  }

  @Override
  public void pollFlush() {
    checkOpen();
    try {
      database.pollFlush();
    } catch (RocksDBException e) {
      throw failed("cannot flush", e);
    }
  }

  @Override
  public void checkpoint(String target) {
    flush();
    try {
      // RocksDB requires a directory that does not exist yet, but the caller's already exists.
      Path scratch = generations.scratch();
      database.checkpoint(scratch);
      Path into = root.resolve(target);
      for (Path file : EngineDirectory.list(scratch)) {
        EngineDirectory.fsync(file);
        Files.move(file, into.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
      }
      EngineDirectory.fsyncDirectory(into);
      FileTree.delete(scratch);
    } catch (IOException | RocksDBException e) {
      throw failed("cannot write a checkpoint into " + target, e);
    }
  }

  @Override
  public Snapshot snapshot() {
    checkOpen();
    RocksDbSnapshot snapshot =
        new RocksDbSnapshot(
            database.db, snapshots::remove, e -> failed("cannot read a snapshot", e));
    snapshots.add(snapshot);
    return snapshot;
  }

  @Override
  public void install(String source) {
    checkOpen();
    RocksDatabase installed = null;
    boolean switching = false;
    try {
      generations.clean(generations.active()); // leftovers of an earlier attempt
      Path next = generations.nextGeneration();
      copyDatabase(root.resolve(source), next);
      // Opened before the switch, so that a damaged checkpoint cannot replace a valid state.
      installed = RocksDatabase.openExisting(next, resources, staggerIndex);
      switching = true;
      activate(next);
      RocksDatabase old = database;
      database = installed;
      installed = null;
      snapshots.forEach(RocksDbSnapshot::close);
      old.close();
      generations.clean(next);
      LOG.info(
          "event=checkpoint-installed store={} from={} generation={}",
          directory,
          source,
          next.getFileName());
    } catch (IOException | RocksDBException e) {
      if (!switching && classify(e) == StorageError.DISK_FULL) {
        throw new NoSpaceException("no room for the checkpoint " + source, e);
      }
      throw failed("cannot install the checkpoint " + source, e);
    } finally {
      if (installed != null) {
        installed.close();
      }
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      snapshots.forEach(RocksDbSnapshot::close);
      database.close();
      if (isScratch) {
        deleteScratch(directory);
      }
    }
  }

  private void activate(Path generation) throws IOException {
    EngineDirectory.fsyncDirectory(generation);
    generations.activate(generation);
  }

  private static void copyDatabase(Path source, Path target) throws IOException {
    Files.createDirectory(target);
    for (Path file : EngineDirectory.list(source)) {
      String name = file.getFileName().toString();
      Path copy = target.resolve(name);
      if (TABLE_FILE.matcher(name).matches()) {
        linkOrCopy(file, copy);
      } else if (OTHER_FILE.matcher(name).matches()) {
        Files.copy(file, copy);
      } else {
        continue;
      }
      EngineDirectory.fsync(copy);
    }
    EngineDirectory.fsyncDirectory(target);
  }

  private static void linkOrCopy(Path file, Path copy) throws IOException {
    try {
      Files.createLink(copy, file);
    } catch (UnsupportedOperationException e) {
      LOG.debug("no hard links here, copying {}", file, e);
      Files.copy(file, copy);
    }
  }

  private EngineException failed(String what, Exception cause) {
    return failed(what, cause, isScratch);
  }

  /** Damage discards the state, which the loss of a temporary file must not do. */
  private EngineException failed(String what, Exception cause, boolean inTemporaryFile) {
    StorageError error = classify(cause);
    return new EngineException(
        describe(what),
        inTemporaryFile && error == StorageError.DAMAGE ? StorageError.DISK_FAILURE : error,
        cause);
  }

  private static StorageError classify(Exception failure) {
    return failure instanceof RocksDBException rocks
        ? RocksDbErrors.classify(rocks)
        : StorageError.of(failure);
  }

  private String describe(String problem) {
    return problem + " (store " + directory + ")";
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the store in " + directory + " is closed");
    }
  }

  private void add(WriteBatch target, byte[] key, byte[] value) {
    try {
      if (KvEngine.isAbsent(value)) {
        target.delete(key);
      } else {
        database.keys.add(key);
        target.put(key, value);
      }
    } catch (RocksDBException e) {
      throw failed("cannot build a batch", e);
    }
  }
}
