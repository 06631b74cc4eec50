package dev.flotilla.client;

import dev.flotilla.client.lock.KeyLease;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Tracks the leases of one client, so that they can be revoked when the client closes. */
final class OpenLeases {
  /** If the cluster does not answer within this time, the leases are left to expire. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final Set<Lease> leases = ConcurrentHashMap.newKeySet();
  private final Set<KeyLease> locks = ConcurrentHashMap.newKeySet();
  private final BooleanSupplier isClientThread;

  /** {@code isClientThread} tests whether the current thread is the client's and must not block. */
  OpenLeases(BooleanSupplier isClientThread) {
    this.isClientThread = isClientThread;
  }

  void add(Lease lease) {
    leases.add(lease);
  }

  void add(KeyLease lock) {
    locks.add(lock);
    var unused = lock.ended().thenRun(() -> locks.remove(lock));
  }

  void remove(Lease lease) {
    leases.remove(lease);
  }

  void revokeAll() {
    await(
        CompletableFuture.allOf(
            Stream.concat(leases.stream().map(Lease::revoke), locks.stream().map(KeyLease::release))
                .toArray(CompletableFuture<?>[]::new)),
        CLOSE_TIMEOUT);
  }

  /**
   * Waits for a revocation, even on an interrupted thread. Otherwise the process might exit before
   * the revocation is sent, and the lease's keys and locks would remain until it expires. The
   * thread stays interrupted.
   */
  void await(CompletableFuture<Void> revoked, Duration timeout) {
    if (!isClientThread.getAsBoolean()) {
      revoked.copy().completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS).join();
    }
  }
}
