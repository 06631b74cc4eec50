package dev.flotilla.bench.driver;

import java.io.IOException;

/**
 * The load generator's interface to a database: a fixed number of connections, each of which
 * simulates one client with at most one operation in flight. Only the thread that opened a driver
 * may use it.
 *
 * <p>{@link #submit} does not block and {@link #poll} collects responses, so a driver supports both
 * closed loops (which submit after each response) and open loops (which submit on a schedule).
 */
public interface Driver extends AutoCloseable {

  /** Opens drivers for one database and protocol. Each load thread opens one driver. */
  @FunctionalInterface
  interface Factory {
    Driver open(int connections) throws IOException;
  }

  /** Receives each operation's result exactly once, on the polling thread. */
  @FunctionalInterface
  interface Listener {
    void onResponse(int connection, LoadOperation operation, CheckedAnswer answer);
  }

  /**
   * Starts the operation, reconnecting if necessary.
   *
   * @throws IllegalStateException if the connection has an operation outstanding
   */
  void submit(int connection, LoadOperation operation);

  /**
   * Delivers the available results, waiting up to {@code maxWaitNanos} for the first. May return
   * early without any.
   *
   * @throws IOException if the driver as a whole is broken; a broken connection only fails its
   *     operation
   */
  void poll(long maxWaitNanos, Listener listener) throws IOException;

  /** Returns the number of reconnects after errors or server-side closes. */
  default long reconnects() {
    return 0;
  }

  @Override
  void close() throws IOException;
}
