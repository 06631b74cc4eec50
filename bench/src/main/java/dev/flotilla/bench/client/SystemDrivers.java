package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.Driver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/**
 * The drivers of one system. Implementations have a public constructor without parameters: the
 * client process loads them by name, because the libraries of some systems conflict.
 */
public interface SystemDrivers {
  /** Per operation. */
  Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * @param clientType a client type listed in {@code Systems}
   * @param cluster the cluster id; empty if the system has none
   * @param servers host:port of each, in the order that these drivers expect
   * @throws IOException when the servers cannot be queried; the caller retries during startup
   * @throws IllegalArgumentException for a client type this system does not have
   */
  Driver.Factory factory(String clientType, String cluster, List<String> servers)
      throws IOException;

  /** The address of a server, resolved. */
  static InetSocketAddress address(String server) {
    int colon = server.lastIndexOf(':');
    return new InetSocketAddress(
        server.substring(0, colon), Integer.parseInt(server.substring(colon + 1)));
  }
}
