package dev.flotilla.bench.load;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Generates the operations of one load generator thread. Implementations need not be thread-safe.
 */
public interface OperationSource {
  /** Creates one source per thread, each with its own random generator. */
  @FunctionalInterface
  interface Factory {
    /**
     * Creates the source for one thread.
     *
     * @param thread the thread's zero-based index
     * @param threads the total number of threads
     */
    OperationSource create(int thread, int threads);
  }

  /** Returns the next operation for an idle connection, or null if there are no more. */
  @Nullable LoadOperation next(int connection);

  /**
   * Called when the connection's operation has succeeded.
   *
   * @return the follow-up operation, such as the write of a read-modify-write, or null if there is
   *     none
   */
  default @Nullable LoadOperation onSuccess(int connection, CheckedAnswer response) {
    return null;
  }

  default void onFailure(int connection, LoadOperation operation) {}

  /**
   * Returns sources that generate operations in the proportions of a mix (the percentages of reads,
   * updates, inserts and scans), on keys drawn from the distribution. All threads and runs against
   * the same database share the data set.
   */
  static Factory mixed(Mix mix, Distribution distribution, Dataset data, long seed) {
    return (thread, _) -> new MixedOperations(mix, distribution, data, randomFor(seed, thread));
  }

  /** Returns sources that together write every key once. Failed writes are retried. */
  static Factory everyKey(Dataset data, long seed) {
    return (thread, threads) -> {
      SplittableRandom random = randomFor(seed, thread);
      // The queue holds at most one operation per connection.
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
        public void onFailure(int connection, LoadOperation operation) {
          retries.add(operation);
        }
      };
    };
  }

  private static SplittableRandom randomFor(long seed, int thread) {
    return new SplittableRandom(seed + 0x9E37_79B9_7F4A_7C15L * (thread + 1));
  }
}
