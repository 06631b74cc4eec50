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
 * The place of one call of {@code transact} among those of its client. Without turns, the loser of
 * a conflict would lose again to each newcomer. So a repeated run has its contended keys to itself,
 * and the commits of first runs wait for it. Safety does not depend on this.
 */
final class TransactionTurns {
  private static final AtomicLong AGES = new AtomicLong();

  private final AttemptQueue queue;
  private final long age = AGES.incrementAndGet();

  /** Keys that it only reads count once they have changed, so that readers do not queue up. */
  private final Set<ByteString> changedKeys = new LinkedHashSet<>();

  private AttemptQueue.@Nullable Turn turn;

  TransactionTurns(AttemptQueue queue) {
    this.queue = queue;
  }

  /** Waits until the run after a lost one may begin, and tells whether that was in time. */
  boolean awaitRunAfter(TransactionRun lost, ByteString changedKey, long patienceNanos) {
    changedKeys.add(changedKey);
    Set<ByteString> own = new LinkedHashSet<>(changedKeys);
    own.addAll(lost.keys(key -> key.wasRead() && key.isWritten()));
    List<ByteString> shared = lost.keys(key -> key.isWritten() && !own.contains(key.key));
    return await(List.copyOf(own), shared, patienceNanos);
  }

  /** Lets older transactions go first. If they take too long, the commit takes its chance. */
  void awaitCommit(TransactionRun run, long patienceNanos) {
    List<ByteString> written = run.keys(BufferedKey::isWritten);
    if (turn == null && !written.isEmpty()) {
      var unused = await(List.of(), written, patienceNanos);
    }
  }

  private boolean await(List<ByteString> own, List<ByteString> shared, long patienceNanos) {
    turn = queue.enter(age, own, shared, patienceNanos);
    try {
      return turn.begun().get(patienceNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  /** Ends its turn, also one that it has stopped waiting for. */
  void end() {
    if (turn != null) {
      var unused = turn.begun().thenRun(turn::end);
      turn = null;
    }
  }
}
