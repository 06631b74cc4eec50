package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.protocol.FormProtocol;
import dev.flotilla.bench.protocol.NativeDrivers;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Creates the load generator's client drivers for Flotilla. The first server address must be the
 * balancer's, followed by those of the nodes.
 */
public final class FlotillaDrivers implements SystemDrivers {

  /**
   * The client type in which all operations share the Java client's native gRPC streams to the
   * leaders.
   */
  public static final String NATIVE_GRPC = "stream";

  /**
   * The client type with one Java client, which has its own streams and client id, per concurrent
   * operation.
   */
  public static final String NATIVE_GRPC_SEPARATE = "stream-separate";

  /**
   * The client type that posts HTTP forms to the balancer, with one keep-alive connection per
   * concurrent operation.
   */
  public static final String HTTP_FORM = "form";

  private static final int EVENT_LOOPS = 1;

  // The drivers' event loops run until the process exits, so each client type's drivers are reused
  // to avoid leaking threads.
  private final Map<String, NativeDrivers> streams = new HashMap<>();

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers)
      throws IOException {
    if (clientType.equals(HTTP_FORM)) {
      String balancer = servers.getFirst();
      return new FormProtocol(balancer).drivers(SystemDrivers.address(balancer), TIMEOUT);
    }
    NativeDrivers drivers = streams.get(clientType);
    if (drivers == null) {
      boolean separate = clientType.equals(NATIVE_GRPC_SEPARATE);
      drivers =
          new NativeDrivers(
              cluster, servers.subList(1, servers.size()), EVENT_LOOPS, separate, TIMEOUT);
      streams.put(clientType, drivers);
    }
    return drivers;
  }
}
