package dev.flotilla.kv.engine;

import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * The turns of the process's groups at large commands. A transaction of many operations takes about
 * ten times its size while it is evaluated, and after a start all groups replay at once.
 */
public final class LargeCommandTurns {
  private static final long HEAP_BYTES_PER_TURN = 96L << 20;

  private static final Semaphore TURNS =
      new Semaphore(
          Math.clamp(Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_TURN, 1, 1_024),
          /* fair= */ true);

  private LargeCommandTurns() {}

  public static <T> T inTurn(Supplier<T> work) {
    TURNS.acquireUninterruptibly();
    try {
      return work.get();
    } finally {
      TURNS.release();
    }
  }
}
