package dev.flotilla.kv;

import dev.flotilla.kv.engine.ReadPool;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/** Read pools to which every read seems to take a millisecond. */
public final class SlowReads {
  private SlowReads() {}

  /** Returns a pool that reads on the calling thread. */
  public static ReadPool readPool() {
    return readPool(Runnable::run);
  }

  public static ReadPool readPool(Executor threads) {
    AtomicLong nanos = new AtomicLong();
    return new ReadPool(threads, () -> nanos.addAndGet(1_000_000));
  }
}
