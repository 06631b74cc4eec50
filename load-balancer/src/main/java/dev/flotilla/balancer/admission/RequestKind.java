package dev.flotilla.balancer.admission;

/** The categories by which {@link RequestBudget} limits requests. Each has exactly one. */
public enum RequestKind {
  /** A request that reads or changes data. */
  OPERATION,
  /**
   * An operation beyond the limit on {@link #OPERATION} or {@link #BATCHED}. It reserves its memory
   * in the pool, whose lock the others avoid.
   */
  CHARGED,
  /** A Redis connection's unanswered commands. Only the number of connections limits these. */
  REDIS_COMMANDS,
  /**
   * An operation of a multi-operation request (a batch) that runs while another of its operations
   * does. Batches may use only half of the limit on {@link #OPERATION} requests in flight.
   */
  BATCHED,
  /** A query about the cluster's state, which is served however many operations are in flight. */
  QUERY,
  /** A query without authentication, such as a health probe, with reserved query capacity. */
  PROBE,
  /**
   * A long-lived call that mostly waits, such as a watch. These calls are limited separately from
   * operations, because clients never retry a rejected watch.
   */
  WAITING
}
