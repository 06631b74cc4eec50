package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.Driver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/**
 * Creates the load generator's client drivers for one database system. Implementations need a
 * public no-argument constructor: the load generator loads them by name, because the libraries of
 * some systems conflict.
 */
public interface SystemDrivers {
  /** The timeout of each operation. */
  Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * Returns a factory for the drivers of one client type.
   *
   * @param clientType a system-specific name for the protocol and connection model, as listed in
   *     {@code Systems}
   * @param cluster the cluster id, or empty if the system has none
   * @param servers each server's host:port, in the order that the implementation expects
   * @throws IOException if the servers cannot be queried; the caller retries during startup
   * @throws IllegalArgumentException if this system has no such client type
   */
  Driver.Factory factory(String clientType, String cluster, List<String> servers)
      throws IOException;

  /** Parses and resolves a host:port address. */
  static InetSocketAddress address(String server) {
    int colon = server.lastIndexOf(':');
    return new InetSocketAddress(
        server.substring(0, colon), Integer.parseInt(server.substring(colon + 1)));
  }
}
