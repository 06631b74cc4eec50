package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.Refusals;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * An acquired lock. It is lost when its lease is not renewed in time. Long-running work must
 * therefore check {@link #isHeld}, and the protected resource must reject a {@linkplain #token
 * fencing token} smaller than the largest it has seen.
 *
 * {@snippet :
 * try (Lock lock = client.keyspace().lock("jobs/nightly")) {
 *   System.out.println("mine, with token " + lock.token());
 * }
 * }
 */
public sealed class Lock implements AutoCloseable permits Leadership, ShardedLock {
  /** The time to live of a lock. A process that pauses longer loses its locks. */
  static final Duration TTL = Duration.ofSeconds(10);

  /** The timeout of a wait without a time limit. */
  static final Duration FOREVER = Duration.ofDays(36_500);

  private final LockHandle handle;

  Lock(LockHandle handle) {
    this.handle = handle;
  }

  /** Returns the exception for an attempt to take a lock that has ended with a failure. */
  static NotAppliedException notAcquired(ByteString name, FlotillaException failure) {
    return failure instanceof NotAppliedException refusal
            && refusal.reason() != Outcome.Reason.UNAVAILABLE
        ? refusal
        : new NotAppliedException(
            Outcome.Reason.UNAVAILABLE,
            "the lock '%s' was not acquired, because a request failed: %s"
                .formatted(Refusals.printable(name), failure.getMessage()));
  }

  /**
   * Returns the fencing token, which is greater than that of every previous holder.
   *
   * {@snippet :
   * long token = client.keyspace().lock("jobs/nightly").token();
   * }
   */
  public long token() {
    return handle.fencingToken();
  }

  /**
   * Returns whether this process still holds the lock. Uses the local clock, and becomes false
   * before the lock expires. If an operator deletes the lock's key or revokes the lease, this is
   * detected a few seconds later.
   *
   * {@snippet :
   * boolean mine = client.keyspace().lock("jobs/nightly").isHeld();
   * }
   */
  public boolean isHeld() {
    return handle.isHeld();
  }

  /**
   * Returns how long the lock is certain to last if it is not renewed again, or zero if it is not
   * held. Work that is slow to stop should begin to stop when this gets short.
   *
   * {@snippet :
   * Duration safe = client.keyspace().lock("jobs/nightly").timeLeft();
   * }
   */
  public Duration timeLeft() {
    return handle.timeLeft();
  }

  /**
   * Returns a future that completes when the lock or the client is closed, or the lock is lost.
   * Dependent stages run on the client's own threads and must not block.
   *
   * {@snippet :
   * client.keyspace().lock("jobs/nightly").ended().thenRun(() -> System.exit(1));
   * }
   */
  public CompletableFuture<Void> ended() {
    return handle.whenLeaseEnds();
  }

  /**
   * Releases the lock, even on an interrupted thread.
   *
   * {@snippet :
   * client.keyspace().lock("jobs/nightly").close();
   * }
   */
  @Override
  public void close() {
    handle.close();
  }
}
