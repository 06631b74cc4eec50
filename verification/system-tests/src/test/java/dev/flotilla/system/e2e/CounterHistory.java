package dev.flotilla.system.e2e;

import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks the history of counters as it happens. Each increment is by one and returns the sum, so
 * the sums give the only possible order. The history is linearizable exactly if no sum occurs
 * twice, no value is seen before its increment was sent, and no answer is older than one that
 * arrived before its call.
 */
final class CounterHistory {
  /**
   * The newest state that any response had shown when a call began: a lower bound for its result.
   */
  record Floor(long sum, long revision) {}

  private static final class Counter {
    final BitSet sums = new BitSet();
    long sent;
    Floor floor = new Floor(0, 0);
  }

  private final List<Counter> counters;

  CounterHistory(int count) {
    counters = Stream.generate(Counter::new).limit(count).toList();
  }

  synchronized Floor beginIncrement(int counter) {
    counters.get(counter).sent++;
    return beginRead(counter);
  }

  synchronized Floor beginRead(int counter) {
    return counters.get(counter).floor;
  }

  synchronized void incremented(int counter, Floor floor, long sum, long revision) {
    BitSet sums = counters.get(counter).sums;
    if (sums.get((int) sum) || sum <= floor.sum() || revision <= floor.revision()) {
      throw wrong(counter, floor, sum, revision);
    }
    sums.set((int) sum);
    read(counter, floor, sum, revision);
  }

  synchronized void read(int counter, Floor floor, long sum, long revision) {
    Counter state = counters.get(counter);
    if (sum < floor.sum() || sum > state.sent || revision < floor.revision()) {
      throw wrong(counter, floor, sum, revision);
    }
    if (sum > state.floor.sum()) {
      state.floor = new Floor(sum, revision);
    }
  }

  private AssertionError wrong(int counter, Floor floor, long sum, long revision) {
    return new AssertionError(
        "counter %d is %d at revision %d, after %s, with %d increments sent"
            .formatted(counter, sum, revision, floor, counters.get(counter).sent));
  }

  /** How many increments of the counter were sent. */
  synchronized long sent(int counter) {
    return counters.get(counter).sent;
  }
}
