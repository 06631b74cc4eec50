package dev.flotilla.system.upgrade;

import dev.flotilla.raft.FatalHandler;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The balancer and some of a cluster's nodes, in this JVM. */
final class SomeNodes implements AutoCloseable {
  private static final FatalHandler FAIL =
      (exitCode, reason, cause) -> {
        throw new AssertionError("fatal " + exitCode + ": " + reason, cause);
      };

  private final NodeResources shared;
  private final List<NodeInstance> nodes = new ArrayList<>();
  private final BalancerInstance balancer;

  SomeNodes(ClusterConfig config, String... names) throws IOException {
    List<ClusterConfig.Node> chosen =
        Stream.of(names).map(name -> config.node(name).orElseThrow()).toList();
    shared = NodeResources.createBesideBalancer(config, chosen);
    for (ClusterConfig.Node node : chosen) {
      nodes.add(new NodeInstance(config, node, shared, /* chaos= */ false, FAIL));
    }
    balancer =
        BalancerInstance.start(config, BalancerInstance.DashboardOptions.NONE, shared.network());
  }

  @Override
  public void close() throws IOException {
    balancer.close();
    for (NodeInstance node : nodes) {
      node.shutdown(0);
    }
    shared.close();
  }
}
