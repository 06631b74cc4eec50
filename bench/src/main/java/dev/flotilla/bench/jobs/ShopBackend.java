package dev.flotilla.bench.jobs;

import dev.flotilla.bench.testbed.Scale;

/** The application of the jobs benchmark, on one of the compared systems. Thread-safe. */
public interface ShopBackend extends AutoCloseable {
  /** The value of each order and label. */
  String BODY = "x".repeat(Scale.VALUE_BYTES);

  /** A running worker. */
  interface Shipping extends AutoCloseable {
    @Override
    void close();
  }

  /** Stores an order and enqueues its job, in one transaction. */
  void order(String id);

  /** Starts a worker that completes each job in one transaction with the order's label. */
  Shipping ship(int threads, Runnable onStart, Runnable onCompleted);

  long countLabels();

  @Override
  void close();
}
