package dev.flotilla.simulation;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.ReadPool;
import dev.flotilla.kv.engine.WriteBackEngine;
import dev.flotilla.simulation.world.Host;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Charges simulated time for a replica's work, so that a run can show who waits for whom. A thread
 * is busy for the time that it was charged, and its replies leave only then.
 */
final class WorkCosts {
  private static final int DISK_QUEUE_DEPTH = 32;
  private static final int CACHED_BLOCKS = 1_024;

  /** A scan visits this many records in the time of one lookup. */
  private static final int SCANNED_PER_LOOKUP = 5;

  private final Host host;
  private final long recordNanos;
  private final long diskReadNanos;

  /** The keys in the engine's block cache, least recently used first. */
  private final SequencedSet<ByteBuffer> cached = new LinkedHashSet<>();

  private record Read(long endNanos, Runnable task) {}

  private final Queue<Read> reads = new ArrayDeque<>();

  /** When each of the disk's parallel reads ends. */
  private final long[] diskFreeNanos = new long[DISK_QUEUE_DEPTH];

  /** The time that the read pool's threads have waited, which the pool sees on its clock. */
  private long poolNanos;

  /**
   * Creates the costs of one replica.
   *
   * @param recordNanos the CPU time to read or write a record
   * @param diskReadNanos the time to read a record that no cache has
   */
  WorkCosts(Host host, long recordNanos, long diskReadNanos) {
    this.host = host;
    this.recordNanos = recordNanos;
    this.diskReadNanos = diskReadNanos;
  }

  /** Returns a write-back cache in front of the store, with a read pool. */
  KvEngine engine(KvEngine store, Executor flushes, int cacheBytes, int scannedPrefix) {
    ReadPool pool = new ReadPool(this::readInParallel, () -> host.clock().nanoTime() + poolNanos);
    KvEngine disk = intercept(KvEngine.class, store, this::chargeDisk);
    return intercept(
        KvEngine.class,
        new WriteBackEngine(disk, flushes, pool, cacheBytes, scannedPrefix),
        this::chargeCpu);
  }

  private void readInParallel(Runnable task) {
    long nowNanos = host.clock().nanoTime();
    Arrays.sort(diskFreeNanos);
    diskFreeNanos[0] = Math.max(diskFreeNanos[0], nowNanos) + diskReadNanos;
    Read read = new Read(diskFreeNanos[0], task);
    reads.add(read);
    host.world().timeline().after(read.endNanos - nowNanos, () -> finishReadsUntil(read.endNanos));
  }

  private void finishReadsUntil(long nanos) {
    while (!reads.isEmpty() && reads.peek().endNanos <= nanos) {
      reads.remove().task.run();
    }
  }

  private void chargeDisk(Method method, Object[] arguments) {
    if (method.getName().equals("get")) {
      finishReadsUntil(host.clock().nanoTime()); // the pool works on while a pass waits
      host.clock().addDelay(isMiss((byte[]) arguments[0]) ? diskReadNanos : 0);
    } else if (method.getName().equals("warm") && isMiss((byte[]) arguments[0])) {
      poolNanos += diskReadNanos;
    }
  }

  private boolean isMiss(byte[] key) {
    boolean isMiss = !cached.remove(ByteBuffer.wrap(key));
    cached.add(ByteBuffer.wrap(key));
    if (cached.size() > CACHED_BLOCKS) {
      cached.removeFirst();
    }
    return isMiss;
  }

  private void chargeCpu(Method method, Object[] arguments) {
    if (method.getName().equals("get")) {
      host.clock().addDelay(recordNanos);
    } else if (arguments[arguments.length - 1] instanceof KvEngine.Visitor visitor) {
      host.clock().addDelay(recordNanos);
      KvEngine.Visitor charged =
          (key, value) -> {
            host.clock().addDelay(recordNanos / SCANNED_PER_LOOKUP);
            return visitor.visit(key, value);
          };
      arguments[arguments.length - 1] = charged;
    } else if (arguments[0] instanceof KvEngine.KvWrites writes) {
      writes.replay((_, _) -> host.clock().addDelay(recordNanos));
    }
  }

  private interface Charge {
    void before(Method method, Object[] arguments);
  }

  private <T> T intercept(Class<T> type, T target, Charge charge) {
    InvocationHandler handler = (_, method, arguments) -> call(target, charge, method, arguments);
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private @Nullable Object call(
      Object target, Charge charge, Method method, Object @Nullable [] arguments) throws Throwable {
    boolean isNodesWork = host.isInPass() && !host.world().isChecking();
    if (arguments != null && (isNodesWork || method.getName().equals("warm"))) {
      charge.before(method, arguments);
    }
    try {
      Object result = method.invoke(target, arguments);
      return result instanceof KvEngine.Snapshot snapshot
          ? intercept(KvEngine.Snapshot.class, snapshot, charge)
          : result;
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }
}
