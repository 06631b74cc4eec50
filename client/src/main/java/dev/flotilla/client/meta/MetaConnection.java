package dev.flotilla.client.meta;

import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.net.Network;
import java.security.SecureRandom;
import java.util.Map;

/**
 * Connections to the group {@code meta} and a copy of the layout, for a process without a router.
 */
public final class MetaConnection implements AutoCloseable {
  private final ThreadTimer timer = new ThreadTimer("meta-timer");
  private final GrpcConnections connections;
  private final MetaStore store;
  private final Router router;
  private final MetaFollower follower;

  /**
   * @param first the layout of the cluster file, with the group {@code meta}
   */
  public MetaConnection(Layout first, Network network) {
    connections = new GrpcConnections(Map.of(), NodeClient.Options.of(first.clusterId()), network);
    RouterEnvironment environment =
        new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
    router =
        new Router(first, connections, environment, RouterOptions.defaults(), RouterEvents.NONE);
    store = MetaStore.of(first.groups(), router, environment).orElseThrow();
    follower = MetaLayout.follow(router, environment).orElseThrow();
  }

  /** The newest known layout. Still available while {@code meta} is down. */
  public Layout layout() {
    return router.layout();
  }

  /** Follows the layout, and sends requests to any group as a client. */
  public Router router() {
    return router;
  }

  public MetaStore store() {
    return store;
  }

  @Override
  public void close() {
    follower.close();
    connections.close();
    timer.close();
  }
}
