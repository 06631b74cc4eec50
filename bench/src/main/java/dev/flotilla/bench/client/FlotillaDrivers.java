package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.protocol.FormProtocol;
import dev.flotilla.bench.protocol.NativeDrivers;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The first server is the balancer, the others are the nodes. */
public final class FlotillaDrivers implements SystemDrivers {

  /** Native streams to the leaders, shared by all concurrent operations. */
  public static final String STREAM = "stream";

  /** One client, with its own streams and identity, per concurrent operation. */
  public static final String STREAM_SEPARATE = "stream-separate";

  /** Form posts to the balancer, a keep-alive connection per concurrent operation. */
  public static final String FORM = "form";

  private static final int EVENT_LOOPS = 1;

  // Cached by client type, because their event loops run until the process exits.
  private final Map<String, NativeDrivers> streams = new HashMap<>();

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers)
      throws IOException {
    if (clientType.equals(FORM)) {
      String balancer = servers.getFirst();
      return new FormProtocol(balancer).drivers(SystemDrivers.address(balancer), TIMEOUT);
    }
    NativeDrivers known = streams.get(clientType);
    if (known == null) {
      boolean separate = clientType.equals(STREAM_SEPARATE);
      known =
          new NativeDrivers(
              cluster, servers.subList(1, servers.size()), EVENT_LOOPS, separate, TIMEOUT);
      streams.put(clientType, known);
    }
    return known;
  }
}
