package dev.flotilla.client;

import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import dev.flotilla.proto.mvcc.v1.RevokeLease;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An etcd-style lease that ties keys of a {@link Keyspace} to the lifetime of this process. The
 * cluster deletes them when the lease expires. The client renews the lease in the background until
 * it is closed.
 *
 * {@snippet :
 * try (Lease lease = client.keyspace().lease(Duration.ofSeconds(10))) {
 *   client.keyspace().put("services/web/10.0.0.7", "8080", lease);
 * }
 * }
 */
public final class Lease implements AutoCloseable {
  private static final long RETRY_NANOS = 200_000_000L;

  private final KeyspaceCalls calls;

  /** Logs and counts failed renewals, in the process-wide registry of periodic tasks. */
  private final PeriodicTask renewals = Tasks.PROCESS.named("lease-renewal");

  private final long id;
  private final long ttlNanos;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final AtomicBoolean revoking = new AtomicBoolean();
  private final CompletableFuture<Void> revoked = new CompletableFuture<>();

  /** The expiry counts from when the request was sent, so it precedes that in the cluster. */
  private volatile long expiryNanos;

  private Lease(KeyspaceCalls calls, CommandResult granted, long sentNanos) {
    this.calls = calls;
    this.id = granted.getLease();
    this.ttlNanos = Duration.ofSeconds(granted.getTtlSeconds(0)).toNanos();
    calls.leases().add(this);
    calls.completeOnClose(ended);
    onRenewed(sentNanos);
  }

  static Lease grant(KeyspaceCalls calls, Duration ttl) {
    long sentNanos = System.nanoTime();
    long seconds = ttl.plusSeconds(1).minusNanos(1).toSeconds();
    GrantLease grant = GrantLease.newBuilder().setTtlSeconds(Math.max(1, seconds)).build();
    return new Lease(calls, calls.execute(Command.newBuilder().setGrantLease(grant)), sentNanos);
  }

  private void onRenewed(long sentNanos) {
    expiryNanos = sentNanos + ttlNanos;
    calls.after(ttlNanos / 3, this::renew);
    calls.after(expiryNanos - System.nanoTime(), this::endIfExpired);
  }

  private void endIfExpired() {
    if (System.nanoTime() - expiryNanos >= 0) {
      markLost();
    }
  }

  private void renew() {
    if (ended.isDone()) {
      renewals.close();
      return;
    }
    renewals
        .start(this::sendRenewal)
        .exceptionally(failure -> {
          calls.after(RETRY_NANOS, this::renew);
          return null;
        });
  }

  private CompletableFuture<?> sendRenewal() {
    long sentNanos = System.nanoTime();
    RenewLeases.Builder renew = RenewLeases.newBuilder().addIds(id);
    return calls
        .submit(Command.newBuilder().setRenewLeases(renew))
        .thenAccept(answer -> {
          if (!(answer instanceof MvccAnswer.Executed executed)) {
            throw new UncheckedIOException(new IOException(answer.toString()));
          } else if (executed.result().getTtlSecondsCount() == 1
              && executed.result().getTtlSeconds(0) > 0) {
            onRenewed(sentNanos);
          } else {
            markLost();
          }
        });
  }

  private void markLost() {
    ended.complete(null);
    calls.leases().remove(this);
  }

  /** Returns the time until the local expiry, or zero if the lease has ended. */
  Duration timeLeft() {
    return Duration.ofNanos(ended.isDone() ? 0 : Math.max(0, expiryNanos - System.nanoTime()));
  }

  /** Ends the lease locally, then in the cluster. Completes on the answer or a failure. */
  CompletableFuture<Void> revoke() {
    ended.complete(null);
    if (revoking.compareAndSet(false, true)) {
      calls
          .submit(Command.newBuilder().setRevokeLease(RevokeLease.newBuilder().setId(id)))
          .whenComplete((unusedResult, unusedFailure) -> {
            calls.leases().remove(this); // after a failure the lease expires
            revoked.complete(null);
          });
    }
    return revoked;
  }

  long id() {
    return id;
  }

  /**
   * Returns whether the lease is still valid. Uses the local clock, and becomes false before the
   * cluster expires the lease.
   *
   * {@snippet :
   * boolean alive = client.keyspace().lease(Duration.ofSeconds(10)).isAlive();
   * }
   */
  public boolean isAlive() {
    return !ended.isDone() && System.nanoTime() - expiryNanos < 0;
  }

  /**
   * Returns a future that completes when the lease or the client is closed, or the lease is lost.
   * Dependent stages run on the client's own threads and must not block.
   *
   * {@snippet :
   * client.keyspace().lease(Duration.ofSeconds(10)).ended().thenRun(() -> System.exit(1));
   * }
   */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  /**
   * Revokes the lease and deletes its keys, even on an interrupted thread. If the cluster is
   * unreachable, the keys are deleted when the lease expires.
   *
   * {@snippet :
   * client.keyspace().lease(Duration.ofSeconds(10)).close();
   * }
   */
  @Override
  public void close() {
    // A lease that has expired locally may still exist in the cluster, but its revocation is not
    // worth waiting for.
    Duration maxWait = Duration.ofNanos(Math.max(0, expiryNanos - System.nanoTime()));
    calls.leases().await(revoke(), maxWait);
  }
}
