package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What other commands take over from the overrides of a running cluster. */
final class OverridesTest {
  private static ClusterConfig read(Overrides overrides) {
    Path directory = Path.of("/d");
    String text = ClusterYaml.write(new LocalLayout(8_080, 1, 3).config("c", directory));
    return ClusterYaml.parse("flotilla.yaml", text, directory, overrides);
  }

  @Test
  void flagsAndVariablesAboutNodesArePassedOnAndNothingThatOpensOrFounds() {
    Overrides running =
        Overrides.of(
            List.of("nodes.n1.grpc=127.0.0.1:1", "bootstrap=true", "insecure=true"),
            Map.of("FLOTILLA_NODES_N2_HTTP", "127.0.0.1:2", "FLOTILLA_BALANCER_HTTP", "[::1]:3"));
    read(running);

    assertThat(running.ofNodes())
        .isEqualTo(Map.of("nodes.n1.grpc", "127.0.0.1:1", "nodes.n2.http", "127.0.0.1:2"));
  }

  @Test
  void aCommandsOwnAddressWinsOverItsPartsInTheRunningCluster() {
    Map<String, String> running =
        Map.of("nodes.n1.grpc.advertise", "127.0.0.1:1", "nodes.n2.grpc", "127.0.0.1:2");

    ClusterConfig config =
        read(Overrides.of(List.of("nodes.n1.grpc=127.0.0.1:9"), Map.of()).over(running));

    assertThat(config.node(1).grpcAddress()).isEqualTo("127.0.0.1:9");
    assertThat(config.node(2).grpcAddress()).isEqualTo("127.0.0.1:2");
  }
}
