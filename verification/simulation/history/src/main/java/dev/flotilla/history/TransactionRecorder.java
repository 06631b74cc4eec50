package dev.flotilla.history;

import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Records the transactions of any number of clients as a history for the {@link
 * SerializabilityChecker}. Each key holds a list, and a transaction's steps read such lists or
 * append to them. Timestamps strictly increase, even if the clock does not. This class is
 * thread-safe.
 */
public final class TransactionRecorder {
  private final LongSupplier monotonicNanos;
  private final List<RecordedTransaction> transactions = new ArrayList<>();
  private long lastNanos = Long.MIN_VALUE;

  public TransactionRecorder(LongSupplier monotonicNanos) {
    this.monotonicNanos = monotonicNanos;
  }

  /**
   * Records the start of a transaction, whose outcome counts as unknown until one is reported. Must
   * be called before the request is sent.
   *
   * @param steps the transaction's appends, and the client's earlier reads whose results must still
   *     be current for it to commit
   */
  public synchronized PendingTransaction begin(List<? extends Access> steps) {
    int id = transactions.size() + 1;
    transactions.add(
        new RecordedTransaction(
            id, List.copyOf(steps), nextTimestamp(), RecordedOperation.NEVER, TxnOutcome.UNKNOWN));
    return new PendingTransaction(id - 1);
  }

  /** Returns all transactions recorded so far. */
  public synchronized List<RecordedTransaction> history() {
    return List.copyOf(transactions);
  }

  private long nextTimestamp() {
    lastNanos = Math.max(monotonicNanos.getAsLong(), lastNanos + 1);
    return lastNanos;
  }

  /** A transaction in flight, whose outcome may be recorded at most once. */
  public final class PendingTransaction {
    private final int index;
    private boolean inDoubt;

    private PendingTransaction(int index) {
      this.index = index;
    }

    /**
     * Records that an attempt ended with an unknown outcome, so a later rejection does not prove
     * that the transaction had no effect.
     */
    public void attemptInDoubt() {
      synchronized (TransactionRecorder.this) {
        inDoubt = true;
      }
    }

    /** Records that the transaction committed, with the steps that were passed to {@code begin}. */
    public void committed() {
      synchronized (TransactionRecorder.this) {
        end(transactions.get(index).steps(), TxnOutcome.COMMITTED);
      }
    }

    /**
     * Records that the transaction committed.
     *
     * @param steps all steps of the transaction, including the reads returned in the response
     */
    public void committed(List<? extends Access> steps) {
      synchronized (TransactionRecorder.this) {
        end(List.copyOf(steps), TxnOutcome.COMMITTED);
      }
    }

    /**
     * Records a response saying that the transaction had no effect. Does nothing if an earlier
     * attempt is in doubt.
     */
    public void refused() {
      synchronized (TransactionRecorder.this) {
        if (!inDoubt) {
          end(transactions.get(index).steps(), TxnOutcome.REFUSED);
        }
      }
    }

    private void end(List<Access> steps, TxnOutcome ending) {
      RecordedTransaction transaction = transactions.get(index);
      if (transaction.outcome() != TxnOutcome.UNKNOWN) {
        throw new IllegalStateException(transaction.name() + " has ended already");
      }
      transactions.set(
          index,
          new RecordedTransaction(
              transaction.id(), steps, transaction.callNanos(), nextTimestamp(), ending));
    }
  }
}
