package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Generates the operations of one thread. Not thread-safe. */
public interface OperationSource {
  /** Creates one source per thread, each with its own random generator. */
  @FunctionalInterface
  interface Factory {
    /**
     * @param thread from 0
     * @param threads how many share the work
     */
    OperationSource create(int thread, int threads);
  }

  /**
   * The next operation, or null when there are no more.
   *
   * @param connection an idle connection
   */
  @Nullable LoadOperation next(int connection);

  /**
   * The operation succeeded.
   *
   * @return the follow-up step, such as the write of a read-modify-write; null = none
   */
  default @Nullable LoadOperation succeeded(int connection, CheckedAnswer answer) {
    return null;
  }

  default void failed(int connection, LoadOperation operation) {}

  /** Operations in the proportions of a mix, for all threads and runs against the same database. */
  static Factory mixed(Mix mix, Distribution distribution, Dataset data, long seed) {
    return (thread, _) -> new MixedOperations(mix, distribution, data, stream(seed, thread));
  }

  /** Writes every key once, divided among the threads. Failed writes are retried. */
  static Factory everyKey(Dataset data, long seed) {
    return (thread, threads) -> {
      SplittableRandom random = stream(seed, thread);
      // At most one for each connection.
      Deque<LoadOperation> retries = new ArrayDeque<>();
      return new OperationSource() {
        private int next = thread;

        @Override
        public @Nullable LoadOperation next(int connection) {
          if (!retries.isEmpty() || next >= data.initialCount()) {
            return retries.poll();
          }
          int number = next;
          next += threads;
          return data.set(number, random);
        }

        @Override
        public void failed(int connection, LoadOperation operation) {
          retries.add(operation);
        }
      };
    };
  }

  private static SplittableRandom stream(long seed, int thread) {
    return new SplittableRandom(seed + 0x9E37_79B9_7F4A_7C15L * (thread + 1));
  }
}
