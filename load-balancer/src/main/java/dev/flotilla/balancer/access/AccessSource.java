package dev.flotilla.balancer.access;

import dev.flotilla.proto.access.v1.AccessTable;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Where the users and roles are kept: in the cluster, or in a file. Thread-safe. */
@FunctionalInterface
public interface AccessSource {
  /** Authentication is disabled: everything is permitted. */
  AccessSource OPEN = () -> AccessRules.OPEN;

  /** The newest known rules. Called for each operation, so it must not wait. */
  AccessRules current();

  /**
   * Applies a change to the newest table, and retries after a concurrent update. By default a
   * source is read-only and refuses every change.
   *
   * @param change fails with {@link AccessChangeException} when it does not fit the table
   * @return completes with the new table once this balancer enforces it
   */
  default CompletableFuture<AccessTable> change(UnaryOperator<AccessTable> change) {
    try {
      var _ = change.apply(current().table());
    } catch (AccessChangeException e) {
      return CompletableFuture.failedFuture(e); // a more specific error than READ_ONLY
    }
    return CompletableFuture.failedFuture(
        new AccessChangeException(AccessChangeException.Reason.READ_ONLY));
  }
}
