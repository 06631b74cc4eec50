package dev.flotilla.balancer.access;

import dev.flotilla.proto.access.v1.AccessTable;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The store of users and roles, backed by the cluster or by a file. An {@link AccessTable} is their
 * stored form, and {@link AccessRules} index it for permission checks. Implementations must be
 * thread-safe.
 */
@FunctionalInterface
public interface AccessSource {
  /** A source with authentication disabled, which permits everything. */
  AccessSource OPEN = () -> AccessRules.OPEN;

  /**
   * Returns the newest known rules. This method is called for each operation, so it must not block.
   */
  AccessRules current();

  /**
   * Applies a change to the newest table, and retries after a concurrent update. The default
   * implementation is read-only and rejects every change.
   *
   * @param change computes the new table, or throws {@link AccessChangeException} if the change is
   *     invalid
   * @return a future that completes with the new table once this balancer enforces it
   */
  default CompletableFuture<AccessTable> change(UnaryOperator<AccessTable> change) {
    try {
      var _ = change.apply(current().table());
    } catch (AccessChangeException e) {
      return CompletableFuture.failedFuture(e); // This error is more specific than READ_ONLY.
    }
    return CompletableFuture.failedFuture(
        new AccessChangeException(AccessChangeException.Reason.READ_ONLY));
  }
}
