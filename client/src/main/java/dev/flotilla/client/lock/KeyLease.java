package dev.flotilla.client.lock;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Condition;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A lock in a sharded key. Its holder has put the key while it was absent, and renews its time to
 * live. A renewal keeps the key's revision, which is therefore the fencing token. Thread-safe.
 */
public final class KeyLease {
  private static final long RETRY_NANOS = 200_000_000L;

  private final Function<KvRequest, CompletableFuture<KvAnswer>> cluster;
  private final RouterEnvironment environment;
  private final ByteString key;
  private final long revision;
  private final long ttlNanos;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile Runnable onRenewed = () -> {};

  /** The expiry counts from when a request was sent, so it precedes that in the cluster. */
  private volatile long expiryNanos;

  /** Creates the lease for an {@link #acquisition} that has written this revision. */
  public KeyLease(
      Function<KvRequest, CompletableFuture<KvAnswer>> cluster,
      RouterEnvironment environment,
      ByteString key,
      long revision,
      long ttlNanos) {
    this.cluster = cluster;
    this.environment = environment;
    this.key = key;
    this.revision = revision;
    this.ttlNanos = ttlNanos;
  }

  /** Returns the request that takes the lock if it is free. */
  public static KvRequest.Write acquisition(ByteString key, ByteString holder, long ttlNanos) {
    return Writes.put(
        key.toByteArray(),
        holder.toByteArray(),
        Conditions.ABSENT,
        TimeUnit.NANOSECONDS.toMillis(ttlNanos));
  }

  /**
   * Starts the renewals.
   *
   * @param sentNanos when the acquisition was sent
   * @param afterRenewal runs on any thread after each renewal
   */
  public void start(long sentNanos, Runnable afterRenewal) {
    onRenewed = afterRenewal;
    extend(sentNanos);
  }

  private void extend(long sentNanos) {
    expiryNanos = sentNanos + ttlNanos;
    long left = nanosLeft();
    environment.timer().after(Math.max(0, left - ttlNanos / 3 * 2), this::renew);
    environment.timer().after(left, this::endIfExpired);
  }

  private void endIfExpired() {
    if (nanosLeft() == 0) {
      markLost();
    }
  }

  private void renew() {
    if (nanosLeft() == 0) {
      markLost();
      return;
    }
    long sentNanos = environment.ticker().nanoTime();
    var unused =
        cluster
            .apply(renewal(ttlNanos))
            .thenAccept(answer -> {
              if (answer instanceof KvAnswer.Failed) {
                environment.timer().after(RETRY_NANOS, this::renew);
              } else if (answer instanceof KvAnswer.Written && nanosLeft() > 0) {
                extend(sentNanos);
                onRenewed.run();
              } else {
                markLost();
              }
            });
  }

  /** Returns the request that gives the lock this time to live, unless it has been lost. */
  public KvRequest renewal(long nanos) {
    return Writes.touch(
        key.toByteArray(),
        isMine(),
        TimeUnit.NANOSECONDS.toMillis(nanos),
        /* returnValue= */ false);
  }

  /** Returns the condition on the key that holds until the lock is lost. */
  public Condition isMine() {
    return Conditions.revisionIs(revision);
  }

  public ByteString key() {
    return key;
  }

  public long revision() {
    return revision;
  }

  /** Returns the time until the local expiry, or 0 if the lease has ended. */
  public long nanosLeft() {
    return ended.isDone() ? 0 : Math.max(0, expiryNanos - environment.ticker().nanoTime());
  }

  /** Returns a future that completes when the lease is lost or released. */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  public void markLost() {
    ended.complete(null);
  }

  /** Ends the lease locally, then in the cluster. After a failure the key expires. */
  public CompletableFuture<Void> release() {
    markLost();
    return cluster
        .apply(Writes.delete(key.toByteArray(), isMine(), /* returnValue= */ false))
        .thenAccept(answer -> {});
  }
}
