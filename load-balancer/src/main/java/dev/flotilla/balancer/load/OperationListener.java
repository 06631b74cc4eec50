package dev.flotilla.balancer.load;

/** Hears of each operation that ends. */
@FunctionalInterface
public interface OperationListener {
  /** Called on the hottest path and on many threads. It must not wait, throw or keep the record. */
  void ended(OperationRecord operation);
}
