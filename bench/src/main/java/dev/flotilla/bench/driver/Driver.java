package dev.flotilla.bench.driver;

import java.io.IOException;

/**
 * A fixed number of connections to a database. Each simulates one client with at most one operation
 * in flight. Only the thread that opened a driver may use it.
 *
 * <p>{@link #submit} does not wait and {@link #poll} collects answers, so both closed loops (submit
 * when the last answer is in) and open ones (submit when it is time) can use it.
 */
public interface Driver extends AutoCloseable {

  /** Opens drivers of one kind to one database, a driver for each thread of a run. */
  @FunctionalInterface
  interface Factory {
    Driver open(int connections) throws IOException;
  }

  /** Receives each operation's answer exactly once, on the thread that polls. */
  @FunctionalInterface
  interface Listener {
    void answered(int connection, LoadOperation operation, CheckedAnswer answer);
  }

  /**
   * Starts the operation, reconnecting if necessary.
   *
   * @throws IllegalStateException when the connection has an operation outstanding
   */
  void submit(int connection, LoadOperation operation);

  /**
   * Delivers the available answers, waiting up to {@code maxWaitNanos} for the first. May return
   * early without any.
   *
   * @throws IOException when the driver as a whole is broken; a broken connection is a failed
   *     operation
   */
  void poll(long maxWaitNanos, Listener listener) throws IOException;

  /** The number of reconnects after errors or server-side closes. */
  default long reconnects() {
    return 0;
  }

  @Override
  void close() throws IOException;
}
