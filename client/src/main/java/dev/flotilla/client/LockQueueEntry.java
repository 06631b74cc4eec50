package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.Contender;
import dev.flotilla.client.lock.Contender.Step;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.proto.mvcc.v1.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * An entry in the wait queue of a distributed lock or leader election, following etcd's lock
 * recipe. The entry is a key attached to a lease, and each waiter watches its predecessor's key.
 * This class owns the lease and executes the steps that a {@link Contender}, the recipe's state
 * machine, prescribes.
 */
final class LockQueueEntry implements LockHandle {
  /** How often a waiter checks its lease, and a holder checks that its key still exists. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  private final KeyspaceCalls calls;

  /** Logs and counts the failures of {@link #checkKey}. */
  private final PeriodicTask checks = Tasks.PROCESS.named("lock-check");

  private final ByteString name;
  private final Lease lease;
  private final Contender contender;

  private LockQueueEntry(KeyspaceCalls calls, ByteString name, ByteString value, Duration ttl) {
    this.calls = calls;
    this.name = name;
    this.lease = Lease.grant(calls, ttl);
    // The predicate tells whether a key left by an earlier attempt with the same lease had acquired
    // the lock. A new lease has no such key.
    this.contender = new Contender(name, value, lease.id(), ignored -> false);
  }

  /**
   * Waits until the lock is acquired. If the lease expires in the meantime, a new entry is queued.
   *
   * @return the entry that holds the lock, or empty on timeout, in which case the entry is removed
   *     from the queue
   */
  static Optional<LockQueueEntry> await(
      KeyspaceCalls calls, ByteString name, ByteString value, Duration ttl, Duration timeout) {
    try {
      return acquire(calls, name, value, ttl, timeout);
    } catch (FlotillaException e) {
      // Any key that was written is deleted with its lease, so the lock is certainly not held.
      throw Lock.notAcquired(name, e);
    }
  }

  private static Optional<LockQueueEntry> acquire(
      KeyspaceCalls calls, ByteString name, ByteString value, Duration ttl, Duration timeout) {
    long startNanos = System.nanoTime();
    LockQueueEntry entry = new LockQueueEntry(calls, name, value, ttl);
    boolean acquired = false;
    try {
      while (true) {
        try {
          if (!entry.isHeld()) {
            entry.close();
            entry = new LockQueueEntry(calls, name, value, ttl);
          }
          acquired = entry.awaitHeadOfQueue(startNanos, timeout);
          return acquired ? Optional.of(entry) : Optional.empty();
        } catch (FlotillaException e) {
          if (KeyspaceCalls.isLeaseEnded(e)) {
            entry.close();
          } else if (!remaining(startNanos, timeout).isPositive() || !calls.mayRetry(e)) {
            throw e;
          }
        }
      }
    } finally {
      if (!acquired) {
        entry.close();
      }
    }
  }

  private static Duration remaining(long startNanos, Duration timeout) {
    return timeout.minusNanos(System.nanoTime() - startNanos);
  }

  private boolean awaitHeadOfQueue(long startNanos, Duration timeout) {
    while (true) {
      requireHeld();
      switch (contender.step()) {
        case Step.Write write -> contender.onWriteResult(calls.commit(write.txn().toBuilder()));
        case Step.Read read -> contender.onReadResult(calls.query(read.query()));
        case Step.Await await -> {
          if (!awaitChange(await, startNanos, timeout)) {
            return false;
          }
          contender.recheck();
        }
        case Step.Acquired unused -> {
          calls.after(CHECK_INTERVAL.toNanos(), this::checkKey);
          return true;
        }
      }
    }
  }

  private boolean awaitChange(Step.Await await, long startNanos, Duration timeout) {
    // The lease's renewals already show whether the keyspace answers.
    Watch predecessor = new Watch(calls, KeyInterval.ofKey(await.predecessor()), await.revision());
    // This entry cannot get the lock while an older one waits, so the order is not affected.
    try (LocalWaiters.Place place = calls.joinWaiters(name, contender.createRevision())) {
      while (true) {
        Duration left = remaining(startNanos, timeout);
        if (!left.isPositive()) {
          return false;
        }
        requireHeld();
        Duration time = left.compareTo(CHECK_INTERVAL) < 0 ? left : CHECK_INTERVAL;
        if (place.isFirstOrElseWait(time) && mayHaveChanged(predecessor, time)) {
          return true;
        }
      }
    }
  }

  private static boolean mayHaveChanged(Watch predecessor, Duration time) {
    try {
      return !predecessor.read(time).isEmpty();
    } catch (ChangesLostException e) {
      return true;
    }
  }

  private void requireHeld() {
    if (!isHeld()) {
      throw new NotAppliedException(
          Outcome.Reason.UNAVAILABLE, "the lease ended while waiting, and the place is lost");
    }
  }

  /**
   * Periodically checks that the holder's key still exists. If an operator deletes the key, the
   * lease stays alive although the lock has passed to the next waiter.
   */
  private void checkKey() {
    if (isHeld()) {
      checks
          .start(this::revokeIfKeyIsGone)
          .whenComplete((done, failure) -> calls.after(CHECK_INTERVAL.toNanos(), this::checkKey));
    }
  }

  private CompletableFuture<?> revokeIfKeyIsGone() {
    return calls
        .submit(contender.ownKeyQuery())
        .thenAccept(response -> {
          if (response instanceof MvccAnswer.Read read
              && read.result().getStatus() == Status.STATUS_OK
              && !contender.hasOwnKey(read.result())) {
            lease.revoke();
          }
        });
  }

  @Override
  public long fencingToken() {
    return contender.createRevision();
  }

  @Override
  public boolean isHeld() {
    return lease.isAlive();
  }

  @Override
  public Duration timeLeft() {
    return lease.timeLeft();
  }

  @Override
  public CompletableFuture<Void> whenLeaseEnds() {
    return lease.ended();
  }

  /**
   * Replaces the value of the entry's key, as etcd's {@code Proclaim} does.
   *
   * @throws NotAppliedException if the entry no longer exists
   */
  void put(ByteString value) {
    if (!calls
        .commit(LockKeys.proclaim(contender.key(), fencingToken(), value))
        .getTxn()
        .getSucceeded()) {
      throw new NotAppliedException(Outcome.Reason.CONDITION, "the leadership is lost");
    }
  }

  @Override
  public void close() {
    lease.close();
  }
}
