package dev.flotilla.raft.apply;

import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.env.Clock;
import java.util.List;
import java.util.TreeMap;

/**
 * Does the work of a node's state machines. The work of one group is done in the order of its
 * submission, and by one worker at a time.
 */
public interface ApplyExecutor {

  /** What one thread runs. */
  interface Worker {
    /** Sets what wakes the thread. */
    void onWork(Runnable action);

    /** Does queued work; returns the nanoseconds until the next call is due. */
    long pass();
  }

  /** With one worker, the work of all groups is done in one order. */
  static ApplyExecutor of(
      int workers, Clock clock, ApplyEvent.Listener listener, NodeMetrics metrics) {
    return workers == 1
        ? new Applier(clock, listener, metrics, new TreeMap<>())
        : new ParallelAppliers(workers, clock, listener, metrics);
  }

  /** The loop's thread only. Any thread may submit a query to a group that is open. */
  void submit(ApplierWork work);

  List<? extends Worker> workers();

  /** Answers the remaining requests and closes the state machines. Called after the last pass. */
  void close();
}
