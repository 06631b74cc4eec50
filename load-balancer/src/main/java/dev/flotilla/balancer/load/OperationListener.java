package dev.flotilla.balancer.load;

/** A listener that is notified whenever a client's operation finishes. */
@FunctionalInterface
public interface OperationListener {
  /**
   * Receives a finished operation. This method is called on the hot path from many threads, and
   * must not block, throw or retain the record.
   */
  void onOperationEnd(OperationRecord operation);
}
