package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.AttemptQueue;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Schedules one optimistic transaction among the others of its client, to prevent starvation: the
 * loser of a conflict could otherwise lose to every new transaction. A retry gets exclusive access
 * to its contended keys, and the commits of first attempts wait for the retry. Correctness does not
 * depend on this class.
 */
final class TransactionScheduler {
  private static final AtomicLong ARRIVALS = new AtomicLong();

  private final AttemptQueue queue;

  private final long arrivalOrder = ARRIVALS.incrementAndGet();

  /**
   * The keys that have caused conflicts, which a retry locks exclusively. Other keys that it only
   * reads are not locked, so that transactions that merely read the same key do not wait for each
   * other.
   */
  private final Set<ByteString> changedKeys = new LinkedHashSet<>();

  private AttemptQueue.@Nullable Ticket ticket;

  TransactionScheduler(AttemptQueue queue) {
    this.queue = queue;
  }

  /** Waits until the retry after a conflict may begin. Returns false on timeout or interrupt. */
  boolean awaitRetry(TransactionRun conflicted, ByteString changedKey, long timeoutNanos) {
    changedKeys.add(changedKey);
    Set<ByteString> exclusive = new LinkedHashSet<>(changedKeys);
    exclusive.addAll(conflicted.keys(key -> key.wasRead() && key.isWritten()));
    List<ByteString> shared =
        conflicted.keys(key -> key.isWritten() && !exclusive.contains(key.key));
    return await(List.copyOf(exclusive), shared, timeoutNanos);
  }

  /** Lets older transactions go first. After the timeout, the commit proceeds anyway. */
  void awaitPermissionToCommit(TransactionRun run, long timeoutNanos) {
    List<ByteString> written = run.keys(BufferedKey::isWritten);
    if (ticket == null && !written.isEmpty()) {
      var unused = await(List.of(), written, timeoutNanos);
    }
  }

  private boolean await(List<ByteString> exclusive, List<ByteString> shared, long timeoutNanos) {
    ticket = queue.enter(arrivalOrder, exclusive, shared, timeoutNanos);
    try {
      return ticket.whenGranted().get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  /** Releases the ticket, even if it is granted after the wait for it has ended. */
  void end() {
    if (ticket != null) {
      var unused = ticket.whenGranted().thenRun(ticket::end);
      ticket = null;
    }
  }
}
