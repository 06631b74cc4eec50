package dev.flotilla.raft.apply;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.env.Clock;
import java.util.List;
import java.util.TreeMap;

/**
 * Runs the tasks of a node's state machines outside the node's event loop. The tasks of one group
 * run in submission order, on one worker at a time.
 */
public interface ApplyExecutor {

  /** The work of one thread, which calls {@link #pass} repeatedly. */
  interface Worker {
    /** Sets the callback that wakes the thread when work arrives. */
    void onWork(Runnable action);

    /** Runs queued tasks, and returns the nanoseconds until the next call is due. */
    long pass();
  }

  /** Creates an executor. With a single worker, all groups share one queue. */
  static ApplyExecutor of(
      int workers,
      Clock clock,
      ApplyEvent.Listener listener,
      NodeMetrics metrics,
      NodeBudget budget) {
    return workers == 1
        ? new Applier(clock, listener, metrics, budget, new TreeMap<>())
        : new ParallelAppliers(workers, clock, listener, metrics, budget);
  }

  /**
   * Queues a task. Only the event loop may call this method, except that any thread may submit a
   * query for a group whose replica is running on this node.
   */
  void submit(ApplierWork work);

  List<? extends Worker> workers();

  /** Fails the remaining requests and closes the state machines, after the workers have stopped. */
  void close();
}
