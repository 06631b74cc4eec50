package dev.flotilla.kv.engine;

import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.NoSpaceException;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes batches spill early, and measures how much its caller reads or writes at once. */
public final class MeasuredEngine implements KvEngine {
  private final KvEngine engine;
  private final long maxBatchBytes;
  private final Supplier<KvEngine> scratch;

  /** The engine that has opened this scratch store, and counts for it. */
  private final @Nullable MeasuredEngine owner;

  private long largestScanBytes;
  private long largestWriteBytes;
  private int openedScratchStores;
  private int openScratchStores;
  private boolean isFull;

  /** Measures an empty store in memory. */
  public MeasuredEngine(long maxBatchBytes) {
    this(inMemory(), maxBatchBytes);
  }

  public MeasuredEngine(KvEngine engine, long maxBatchBytes) {
    this(engine, maxBatchBytes, MeasuredEngine::inMemory, null);
  }

  private MeasuredEngine(
      KvEngine engine,
      long maxBatchBytes,
      Supplier<KvEngine> scratch,
      @Nullable MeasuredEngine owner) {
    this.engine = engine;
    this.maxBatchBytes = maxBatchBytes;
    this.scratch = scratch;
    this.owner = owner;
  }

  public static MeasuredEngine withOwnScratch(KvEngine engine, long maxBatchBytes) {
    return new MeasuredEngine(engine, maxBatchBytes, () -> engine.openScratch(), null);
  }

  private static KvEngine inMemory() {
    return new InMemoryEngine(new SimulatedDisk(), "state");
  }

  public void resetMeasurements() {
    largestScanBytes = 0;
    largestWriteBytes = 0;
  }

  /** Returns the most that one scan has given to a visitor, which may have kept it all. */
  public long largestScanBytes() {
    return largestScanBytes;
  }

  /** Returns the size of the largest batch that was in the heap. */
  public long largestWriteBytes() {
    return largestWriteBytes;
  }

  public int openedScratchStores() {
    return openedScratchStores;
  }

  public int openScratchStores() {
    return openScratchStores;
  }

  /** While the disk is full, scratch stores take no writes. */
  public void setFull(boolean full) {
    isFull = full;
  }

  @Override
  public long maxBatchBytes() {
    return maxBatchBytes;
  }

  @Override
  public KvEngine openScratch() {
    openedScratchStores++;
    openScratchStores++;
    return new MeasuredEngine(scratch.get(), maxBatchBytes, scratch, this);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return engine.get(key);
  }

  @Override
  public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
    long[] bytes = {0};
    engine.scan(
        from,
        to,
        (key, value) -> {
          bytes[0] += key.length + value.length;
          largestScanBytes = Math.max(largestScanBytes, bytes[0]);
          return visitor.visit(key, value);
        });
  }

  @Override
  public void write(KvWrites writes) {
    MeasuredEngine counter = owner == null ? this : owner;
    if (owner != null && owner.isFull) {
      throw new NoSpaceException("no room to spill", new IOException("full"));
    }
    long[] bytes = {0};
    writes.replay((key, value) -> bytes[0] += key.length + value.length);
    counter.largestWriteBytes = Math.max(counter.largestWriteBytes, bytes[0]);
    engine.write(writes);
  }

  @Override
  public void ingest(KvWrites sorted) {
    engine.ingest(sorted);
  }

  @Override
  public void flush() {
    engine.flush();
  }

  @Override
  public void checkpoint(String directory) {
    engine.checkpoint(directory);
  }

  @Override
  public void install(String directory) {
    engine.install(directory);
  }

  @Override
  public void close() {
    if (owner != null) {
      owner.openScratchStores--;
    }
    engine.close();
  }
}
