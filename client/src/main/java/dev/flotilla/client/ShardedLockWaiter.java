package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.KeyLease;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** One call's attempts to take a {@link ShardedLock}. Between them it watches the lock's key. */
final class ShardedLockWaiter {
  /** A watch needs all groups and can be stuck, so a waiter tries this often without an event. */
  private static final Duration POLL = Duration.ofSeconds(1);

  private static final long RETRY_NANOS = 50_000_000L;

  private final ClientRuntime runtime;
  private final CallOptions options;
  private final String name;
  private final ByteString key;
  private ByteString holder = newHolder();
  private @Nullable ShardedWatch watch;

  /** Whether an attempt may have written the key without an answer. */
  private boolean inDoubt;

  /** The latest attempt, which is still in flight if an interrupt has ended the wait for it. */
  private CompletableFuture<?> attempt = CompletableFuture.allOf();

  ShardedLockWaiter(ClientRuntime runtime, CallOptions options, String name) {
    this.runtime = runtime;
    this.options = new CallOptions(options.timeoutNanos(), null);
    this.name = name;
    this.key = Utf8.of(name);
  }

  Optional<ShardedLock> await(Duration timeout) {
    runtime.checkMayBlock();
    long startNanos = System.nanoTime();
    try (LocalWaiters.Place place =
        runtime.lockWaiters.join(HeldLocks.SHARDED, key, /* rank= */ 0)) {
      while (true) {
        // A thread that tried before its turn could overtake the others until they time out.
        Duration left = timeout.minusNanos(System.nanoTime() - startNanos);
        if (left.isPositive() && !place.isFirstOrElseWait(left)) {
          continue;
        }
        try {
          Optional<ShardedLock> lock = tryAcquire();
          left = timeout.minusNanos(System.nanoTime() - startNanos);
          if (lock.isPresent() || !left.isPositive()) {
            return lock;
          }
          awaitChange(left.compareTo(POLL) < 0 ? left : POLL);
        } catch (FlotillaException e) {
          inDoubt |= e instanceof UnknownOutcomeException;
          if ((e instanceof NotAppliedException refusal
                  && refusal.reason() != Outcome.Reason.UNAVAILABLE)
              || !timeout.minusNanos(System.nanoTime() - startNanos).isPositive()
              || runtime.isClosed()
              || Thread.currentThread().isInterrupted()) {
            throw Lock.notAcquired(key, e);
          }
          LockSupport.parkNanos(this, RETRY_NANOS);
        }
      }
    } finally {
      closeWatch();
      if (inDoubt) {
        var unused = releaseUnanswered();
      }
    }
  }

  private Optional<ShardedLock> tryAcquire() {
    if (inDoubt) {
      runtime.leases.await(releaseUnanswered(), POLL);
    }
    long sentNanos = System.nanoTime();
    KvRequest put = KeyLease.acquisition(key, holder, Lock.TTL.toNanos());
    KvAnswer answer = runtime.await(put, options, sent -> attempt = sent);
    if (answer instanceof KvAnswer.ConditionFailed) {
      return Optional.empty();
    }
    KeyLease lease =
        lease(KeyResults.outcome(put, answer, KeyResults::toWriteResult).orElseThrow().revision());
    inDoubt = false;
    lease.start(sentNanos, () -> {});
    if (lease.nanosLeft() == 0) {
      var unused = lease.release();
      throw new NotAppliedException(
          Outcome.Reason.UNAVAILABLE, "the answer came after the lock had expired");
    }
    return Optional.of(
        runtime.heldLocks.add(HeldLocks.SHARDED, name, new ShardedLock(lease, runtime.leases)));
  }

  private KeyLease lease(long revision) {
    return new KeyLease(
        request -> runtime.execute(request, options),
        runtime.loop.environment(),
        key,
        revision,
        Lock.TTL.toNanos());
  }

  /** Deletes the key if an earlier attempt has written it, so that nobody waits for its expiry. */
  private CompletableFuture<Void> releaseUnanswered() {
    // A later attempt writes another value, which this must not delete.
    ByteString unanswered = holder;
    holder = newHolder();
    inDoubt = false;
    return attempt
        .thenCompose(ended -> runtime.execute(Request.get(name).operation(), options))
        .thenCompose(answer ->
            answer instanceof KvAnswer.Found found && found.value().equals(unanswered)
                ? lease(found.revision()).release()
                : CompletableFuture.allOf());
  }

  private static ByteString newHolder() {
    return Utf8.of(ThisProcess.NAME + " " + UUID.randomUUID());
  }

  /** Returns when another attempt is worthwhile, which it also is after the watch has started. */
  private void awaitChange(Duration time) {
    try {
      if (watch == null) {
        CallOptions brief = new CallOptions(time.toNanos(), null);
        watch =
            ShardedWatch.fromNow(runtime, brief, KeyInterval.ofKey(key), /* namesOnly= */ false);
        watch.maxLag(Lock.FOREVER);
      } else {
        var unused = watch.next(time);
      }
    } catch (NotAppliedException e) {
      // The next attempt fails too if the cause concerns the lock.
      closeWatch();
      LockSupport.parkNanos(this, RETRY_NANOS);
    }
  }

  private void closeWatch() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }
}
