package dev.flotilla.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Records client operations as a {@link History} for the linearizability check. This class is
 * thread-safe, and deterministic on a single thread.
 *
 * <p>Timestamps strictly increase, even if the clock does not. The real-time order is preserved:
 * each timestamp is taken under the lock, before a request is sent or after its response is
 * decoded.
 */
public final class Recorder {

  /**
   * Limits the cost of the linearizability check, which is exponential in the number of workers
   * (concurrent clients) and grows with the operations per key.
   */
  public record Bounds(int maxWorkers, int maxOperationsPerKey) {
    public static final Bounds DEFAULT = new Bounds(8, 400);
  }

  private final LongSupplier monotonicNanos;
  private final Bounds bounds;
  private final List<RecordedOperation> completed = new ArrayList<>();
  private final Map<String, Integer> operationCounts = new HashMap<>();
  private final List<Worker> workers = new ArrayList<>();
  private long lastNanos = Long.MIN_VALUE;
  private int nextProcess = 1;
  private int nextId = 1;

  public Recorder(LongSupplier monotonicNanos, Bounds bounds) {
    this.monotonicNanos = monotonicNanos;
    this.bounds = bounds;
  }

  /**
   * Adds a client.
   *
   * @throws IllegalStateException if the maximum number of workers has been reached
   */
  public synchronized Worker worker() {
    if (workers.size() >= bounds.maxWorkers()) {
      throw new IllegalStateException("more than " + bounds.maxWorkers() + " clients");
    }
    Worker worker = new Worker(nextProcess++);
    workers.add(worker);
    return worker;
  }

  /**
   * Returns how many more operations may be recorded for the key. Clients must switch keys before
   * this reaches 0.
   */
  public synchronized int remainingCapacity(String key) {
    return bounds.maxOperationsPerKey() - operationCounts.getOrDefault(key, 0);
  }

  /** Returns all operations so far. Operations in flight have an unknown outcome. */
  public synchronized History history() {
    List<RecordedOperation> all = new ArrayList<>(completed);
    for (Worker worker : workers) {
      if (worker.pending != null) {
        all.add(worker.pending.operation);
      }
    }
    return new History(all);
  }

  private long nextTimestamp() {
    lastNanos = Math.max(monotonicNanos.getAsLong(), lastNanos + 1);
    return lastNanos;
  }

  /** A client that runs one operation at a time. */
  public final class Worker {
    private int process;
    private @Nullable Pending pending;

    private Worker(int process) {
      this.process = process;
    }

    /**
     * Returns the worker's logical process id. As in Jepsen, the id changes after an operation with
     * an unknown outcome, because that operation may still take effect.
     */
    public int process() {
      synchronized (Recorder.this) {
        return process;
      }
    }

    /**
     * Begins an operation. Call this before any byte is sent.
     *
     * @throws IllegalStateException if this worker has an operation in flight, or the key has no
     *     remaining capacity
     */
    public Pending begin(String key, Action action) {
      synchronized (Recorder.this) {
        if (pending != null) {
          throw new IllegalStateException("process " + process + " is still busy");
        }
        if (remainingCapacity(key) <= 0) {
          throw new IllegalStateException("no room for more operations on " + key);
        }
        operationCounts.merge(key, 1, Integer::sum);
        RecordedOperation operation =
            new RecordedOperation(
                nextId++,
                process,
                key,
                action,
                nextTimestamp(),
                RecordedOperation.NEVER,
                Completion.INDETERMINATE);
        pending = new Pending(this, operation);
        return pending;
      }
    }
  }

  /** An operation in flight, which must be completed exactly once. */
  public final class Pending {
    private final Worker worker;
    private final RecordedOperation operation;
    private boolean inDoubt;

    private Pending(Worker worker, RecordedOperation operation) {
      this.worker = worker;
      this.operation = operation;
    }

    /**
     * Records that an attempt had an unknown outcome and will be retried with the same client id
     * and sequence number. A later rejection then does not prove that the operation had no effect.
     */
    public void markInDoubt() {
      synchronized (Recorder.this) {
        inDoubt = true;
      }
    }

    /** Records that the operation took effect. Call this after the response is decoded. */
    public void ok(Answer answer) {
      synchronized (Recorder.this) {
        end(nextTimestamp(), new Completion.Ok(answer));
      }
    }

    /**
     * Records that the operation was rejected without effect. If an earlier attempt is in doubt,
     * the outcome is recorded as unknown instead.
     */
    public void refused() {
      synchronized (Recorder.this) {
        if (inDoubt) {
          indeterminate();
        } else {
          end(nextTimestamp(), Completion.REFUSED);
        }
      }
    }

    /** Records that the operation's outcome is unknown. */
    public void indeterminate() {
      synchronized (Recorder.this) {
        end(RecordedOperation.NEVER, Completion.INDETERMINATE);
        worker.process = nextProcess++;
      }
    }

    private void end(long returnNanos, Completion completion) {
      if (worker.pending != this) {
        throw new IllegalStateException("operation " + operation.id() + " has ended already");
      }
      worker.pending = null;
      completed.add(operation.withCompletion(returnNanos, completion));
    }
  }
}
