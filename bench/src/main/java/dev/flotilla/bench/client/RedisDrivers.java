package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.protocol.RespProtocol;
import java.util.List;

/**
 * Creates the load generator's drivers (sets of client connections) for Redis. Like
 * redis-benchmark, they use one connection per concurrent operation.
 */
public final class RedisDrivers implements SystemDrivers {

  public static final String RESP = "resp";

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers) {
    // Send one command at a time.
    return new RespProtocol(1, /* waitsForDisks= */ false)
        .drivers(SystemDrivers.address(servers.getFirst()), TIMEOUT);
  }
}
