package dev.flotilla.history;

import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.Ending;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Records the transactions of any number of clients. Thread-safe. Timestamps strictly increase,
 * even if the clock does not.
 */
public final class TransactionRecorder {
  private final LongSupplier monotonicNanos;
  private final List<RecordedTransaction> transactions = new ArrayList<>();
  private long lastNanos = Long.MIN_VALUE;

  public TransactionRecorder(LongSupplier monotonicNanos) {
    this.monotonicNanos = monotonicNanos;
  }

  /**
   * Begins a transaction, whose outcome is unknown until it is ended. Call this before any byte is
   * sent.
   *
   * @param steps its appends, and the earlier reads that it checks
   */
  public synchronized Begun begin(List<? extends Access> steps) {
    int id = transactions.size() + 1;
    transactions.add(
        new RecordedTransaction(
            id, List.copyOf(steps), nextTimestamp(), RecordedOperation.NEVER, Ending.UNKNOWN));
    return new Begun(id - 1);
  }

  /** All transactions so far. */
  public synchronized List<RecordedTransaction> history() {
    return List.copyOf(transactions);
  }

  private long nextTimestamp() {
    lastNanos = Math.max(monotonicNanos.getAsLong(), lastNanos + 1);
    return lastNanos;
  }

  /** A transaction in flight. It ends at most once. */
  public final class Begun {
    private final int index;
    private boolean inDoubt;

    private Begun(int index) {
      this.index = index;
    }

    /** A try ended with an unknown outcome, so a later refusal proves nothing. */
    public void attemptInDoubt() {
      synchronized (TransactionRecorder.this) {
        inDoubt = true;
      }
    }

    /** It took effect, with the steps that it began with. */
    public void committed() {
      synchronized (TransactionRecorder.this) {
        end(transactions.get(index).steps(), Ending.COMMITTED);
      }
    }

    /**
     * It took effect.
     *
     * @param steps all of them, now with the reads of the answer
     */
    public void committed(List<? extends Access> steps) {
      synchronized (TransactionRecorder.this) {
        end(List.copyOf(steps), Ending.COMMITTED);
      }
    }

    /** The answer says that it had no effect. */
    public void refused() {
      synchronized (TransactionRecorder.this) {
        if (!inDoubt) {
          end(transactions.get(index).steps(), Ending.REFUSED);
        }
      }
    }

    private void end(List<Access> steps, Ending ending) {
      RecordedTransaction begun = transactions.get(index);
      if (begun.ending() != Ending.UNKNOWN) {
        throw new IllegalStateException(begun.name() + " has ended already");
      }
      transactions.set(
          index,
          new RecordedTransaction(begun.id(), steps, begun.callNanos(), nextTimestamp(), ending));
    }
  }
}
