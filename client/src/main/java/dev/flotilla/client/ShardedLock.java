package dev.flotilla.client;

import dev.flotilla.client.lock.KeyLease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A lock in a sharded key, which a transaction can {@linkplain Transaction#require require}. Such a
 * transaction never commits after the lock has passed to another holder.
 *
 * {@snippet :
 * try (ShardedLock lock = client.shardedLock("lock/{sku7}")) {
 *   client.transact(tx -> {
 *     tx.require(lock);
 *     tx.put("price/{sku7}", "12");
 *     return null;
 *   });
 * }
 * }
 */
public final class ShardedLock extends Lock {
  final KeyLease lease;

  private record Handle(KeyLease lease, OpenLeases open) implements LockHandle {
    @Override
    public long fencingToken() {
      return lease.revision();
    }

    @Override
    public boolean isHeld() {
      return lease.nanosLeft() > 0;
    }

    @Override
    public Duration timeLeft() {
      return Duration.ofNanos(lease.nanosLeft());
    }

    @Override
    public CompletableFuture<Void> whenLeaseEnds() {
      return lease.ended();
    }

    @Override
    public void close() {
      Duration maxWait = timeLeft();
      open.await(lease.release(), maxWait);
    }
  }

  ShardedLock(KeyLease lease, OpenLeases open) {
    super(new Handle(lease, open));
    this.lease = lease;
    open.add(lease);
  }
}
