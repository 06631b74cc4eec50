package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Fuzzer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a fuzzed cluster file is either rejected or survives a round trip unchanged. */
@Tag("slow")
class ClusterYamlFuzzTest {
  private static final String CLUSTER =
      """
      cluster: small
      admin: any
      groups:
        - {name: g1, id: 1, weight: 2, nodes: [n1, n2]}
      nodes:
        - {name: n1, grpc: "10.0.0.1:7001", directory: a/b}
        - name: n2
          id: 7
          grpc: {listen: "[::1]:7001", advertise: "n2.example:7001"}
          join: [g1]
      balancer: {http: "0.0.0.0:80", host-names: [db.example], proxies: [10.0.0.9]}
      timings: {heartbeat: 50ms}
      limits: {key-bytes: 4KiB, value-bytes: 1MiB}
      """;
  private static final String PEERS =
      """
      {"peers": [{"id": 0, "address": "127.0.0.1:8080"}, {"id": 1, "address": "127.0.0.1:8081"}],
       "cluster": "c"}
      """;

  private static final String[] NO_MAPPINGS = {
    "", "null", "7", "[]", "[".repeat(600), "{a: ".repeat(600), "{groups: {}, users: [null]}"
  };

  @Test
  void clusterFiles() {
    Fuzzer.of("cluster files")
        .allow(ConfigException.class)
        .examples(CLUSTER, PEERS)
        .examples(NO_MAPPINGS)
        .run(input -> accept(read(text(input), Overrides.none())));
  }

  @Test
  void accessFiles() {
    Fuzzer.of("access files")
        .allow(ConfigException.class)
        .examples(AccessFileTest.GOOD)
        .examples(NO_MAPPINGS)
        .run(input -> AccessFileVersion.parse(Path.of("access.yaml"), text(input)));
  }

  @Test
  void overrides() {
    Fuzzer.of("overrides")
        .allow(ConfigException.class)
        .examples(
            "timings.heartbeat=60ms",
            "limits.value-bytes=2MiB",
            "nodes.n1.grpc=10.0.0.7:1",
            "balancer.host-names=a, b",
            "groups.g1.weight=3",
            "bootstrap=true")
        .run(input -> accept(read(CLUSTER, Overrides.of(List.of(text(input)), Map.of()))));
  }

  private static String text(byte[] input) {
    return new String(input, StandardCharsets.UTF_8);
  }

  private static ClusterConfig read(String text, Overrides overrides) {
    return ClusterYaml.parse("c.yaml", text, Path.of("/base"), overrides);
  }

  private static void accept(ClusterConfig config) {
    assertThat(read(ClusterYaml.write(config), Overrides.none())).isEqualTo(config);
  }
}
