package dev.flotilla.balancer.gate;

/** What a request in flight counts as. Each counts as one kind, see {@link RequestBudget}. */
public enum RequestKind {
  /** Reads or changes data. */
  OPERATION,
  /** A further concurrent operation of a batch. Batches may use only half of the operations. */
  BATCHED,
  /** Asks about the cluster. Served however many operations are in flight. */
  QUERY,
  /** A query that needs no authentication, such as a health probe. Other queries leave it room. */
  PROBE,
  /** Mostly waits, like a watch. Not an operation, because clients never retry a refused watch. */
  WAITING
}
