package dev.flotilla.client.meta;

import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.common.net.Network;
import java.security.SecureRandom;
import java.util.Map;

/**
 * A self-contained connection to the metadata group, for a process that has no other {@link
 * Router}. The connection keeps a copy of the cluster's layout.
 */
public final class MetaConnection implements AutoCloseable {
  private final ThreadTimer timer = new ThreadTimer("meta-timer");
  private final GrpcConnections connections;
  private final MetaStore store;
  private final Router router;
  private final MetaFollower follower;

  /** Connects and follows the layout. The {@code initial} one must include the metadata group. */
  public MetaConnection(Layout initial, Network network) {
    connections =
        new GrpcConnections(Map.of(), NodeClient.Options.of(initial.clusterId()), network);
    RouterEnvironment environment =
        new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
    router =
        new Router(initial, connections, environment, RouterOptions.defaults(), RouterEvents.NONE);
    store = MetaStore.of(initial.groups(), router, environment).orElseThrow();
    follower = MetaLayout.follow(router, environment).orElseThrow();
  }

  /** Returns the newest known layout, even while the metadata group is down. */
  public Layout layout() {
    return router.layout();
  }

  /** Returns a router that follows the layout and can send client requests to any group. */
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
