package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which configuration overrides other commands inherit from a running cluster. */
final class OverridesTest {
  private static ClusterConfig read(Overrides overrides) {
    Path directory = Path.of("/d");
    String text = ClusterYaml.write(new LocalLayout(8_080, 1, 3).config("c", directory));
    return ClusterYaml.parse("flotilla.yaml", text, directory, overrides);
  }

  @Test
  void nodeOverridesAreInheritedButBootstrapAndInsecureAreNot() {
    Overrides running =
        Overrides.of(
            List.of("nodes.n1.grpc=127.0.0.1:1", "bootstrap=true", "insecure=true"),
            Map.of("FLOTILLA_NODES_N2_HTTP", "127.0.0.1:2", "FLOTILLA_BALANCER_HTTP", "[::1]:3"));
    read(running);

    assertThat(running.inheritable())
        .isEqualTo(Map.of("nodes.n1.grpc", "127.0.0.1:1", "nodes.n2.http", "127.0.0.1:2"));
  }

  @Test
  void aCommandsOwnAddressWinsOverItsPartsInTheRunningCluster() {
    Map<String, String> running =
        Map.of("nodes.n1.grpc.advertise", "127.0.0.1:1", "nodes.n2.grpc", "127.0.0.1:2");

    ClusterConfig config =
        read(Overrides.of(List.of("nodes.n1.grpc=127.0.0.1:9"), Map.of()).inherit(running));

    assertThat(config.node(1).grpcAddress()).isEqualTo("127.0.0.1:9");
    assertThat(config.node(2).grpcAddress()).isEqualTo("127.0.0.1:2");
  }

  @ParameterizedTest
  @CsvSource({"grpc, GRPC", "grpc, GRPC_LISTEN", "grpc.listen, GRPC", "grpc.advertise, GRPC"})
  void aFlagOfTheRunningClusterWinsOverTheVariableInEveryCommand(String key, String variable) {
    Map<String, String> shell = Map.of("FLOTILLA_NODES_N1_" + variable, "127.0.0.1:1");
    Overrides up = Overrides.of(List.of("nodes.n1." + key + "=127.0.0.1:2"), shell);
    ClusterConfig running = read(up);

    assertThat(running.node(1).grpcAddress()).isEqualTo("127.0.0.1:2");
    assertThat(read(Overrides.of(List.of(), shell).inherit(up.inheritable()))).isEqualTo(running);
  }

  @Test
  void aVariableThatTheRunningClusterHasNotSeenStillWins() {
    Overrides own = Overrides.of(List.of(), Map.of("FLOTILLA_NODES_N1_GRPC", "127.0.0.1:3"));

    assertThat(read(own.inherit(Map.of("nodes.n1.grpc", "127.0.0.1:2"))).node(1).grpcAddress())
        .isEqualTo("127.0.0.1:3");
  }

  @Test
  void aFlagForAWholeAddressWinsOverVariablesForItsParts() {
    Map<String, String> parts =
        Map.of(
            "FLOTILLA_BALANCER_REDIS_LISTEN",
            "0.0.0.0:1",
            "FLOTILLA_BALANCER_REDIS_ADVERTISE",
            "db:1");

    assertThat(redis("", parts)).isEqualTo("closed");
    assertThat(redis("other:2", parts)).isEqualTo("other:2 as other:2");
    assertThat(redis("0.0.0.0:2", parts)).isEqualTo("0.0.0.0:2 as db:1");
    assertThat(redis("other:2", Map.of("FLOTILLA_BALANCER_REDIS_ADVERTISE", "db:1")))
        .isEqualTo("other:2 as db:1");
  }

  private static String redis(String flag, Map<String, String> variables) {
    ClusterConfig.Endpoint port =
        read(Overrides.of(List.of("balancer.redis=" + flag), variables)).balancer().redis();
    return port == null ? "closed" : port.listen() + " as " + port.advertise();
  }
}
