package dev.flotilla.launcher.connect;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class KnownBalancersTest {
  @Test
  void anotherWebServerAtABalancersAddressIsNotThatBalancer() throws IOException {
    HttpServer other = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    other.start();
    try {
      ClusterConfig file =
          ClusterYaml.parse(
              "shop.yaml",
"""
cluster: shop
groups: [{name: g1, nodes: [n1]}]
nodes: [{name: n1, grpc: "127.0.0.1:7001"}]
balancer: {http: "127.0.0.1:%d"}
"""
                  .formatted(other.getAddress().getPort()),
              Path.of("/data"),
              Overrides.none());
      assertThat(KnownBalancers.merge(BalancerRoster.EMPTY, true, file))
          .extracting(BalancerSummary::state)
          .containsExactly(BalancerSummary.DOWN);
    } finally {
      other.stop(0);
    }
  }
}
