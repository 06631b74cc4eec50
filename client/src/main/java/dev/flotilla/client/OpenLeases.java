package dev.flotilla.client;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The leases of one client, which it revokes when it is closed. */
final class OpenLeases {
  /** If the cluster does not answer within this time, the leases are left to expire. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final Set<Lease> leases = ConcurrentHashMap.newKeySet();
  private final BooleanSupplier onOwnThread;

  /**
   * @param onOwnThread whether the current thread is one of the client's, which must not wait
   */
  OpenLeases(BooleanSupplier onOwnThread) {
    this.onOwnThread = onOwnThread;
  }

  void add(Lease lease) {
    leases.add(lease);
  }

  void remove(Lease lease) {
    leases.remove(lease);
  }

  void revokeAll() {
    await(
        CompletableFuture.allOf(
            leases.stream().map(Lease::revoke).toArray(CompletableFuture<?>[]::new)),
        CLOSE_TIMEOUT);
  }

  /**
   * Waits for a revocation, also on an interrupted thread: its process may be about to end, and
   * others would then wait until the lease expires. The thread stays interrupted.
   */
  void await(CompletableFuture<Void> revoked, Duration timeout) {
    if (!onOwnThread.getAsBoolean()) {
      revoked.copy().completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS).join();
    }
  }
}
