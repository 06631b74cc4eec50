package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests that cluster files written for format 1 keep their meaning. */
final class EarlierFilesTest {
  private static final String CLUSTER =
      """
      cluster: c
      groups: [{name: g1, nodes: [n1]}]
      nodes: [{name: n1, grpc: "127.0.0.1:7001"}]
      """;

  private static ClusterConfig parse(String text) {
    return ClusterYaml.parse("file", text, Path.of("/data"), Overrides.none());
  }

  @Test
  void format1SettingsTakeEffectAndAreWrittenOnlyWhenGiven() {
    ClusterConfig config =
        parse(
            CLUSTER
                + "timings: {leader-lost-election: 70ms, leadership-transfer: 3s, snapshot-stall: 4s}\n"
                + "limits: {peer-bytes: 5MiB}");
    Tuning tuning = parse(ClusterYaml.write(config)).tuning();
    assertThat(tuning.raft().leaderLostElectionNanos()).isEqualTo(70_000_000L);
    assertThat(tuning.raft().transferTimeoutNanos()).isEqualTo(3_000_000_000L);
    assertThat(tuning.snapshots().stallNanos()).isEqualTo(4_000_000_000L);
    assertThat(tuning.nodeLimits(128 << 20).maxPeerBytes()).isEqualTo(5 << 20);
    // The release with format 2 rejects these settings.
    assertThat(ClusterYaml.write(parse(CLUSTER))).doesNotContain("peer-bytes", "snapshot-stall");
  }

  @Test
  void inAListOfPeersWithHttpTheAddressIsForGrpc() {
    ClusterConfig config =
        parse(
            """
            {"peers": [{"id": 0, "address": "127.0.0.1:5000", "http": "127.0.0.1:9000"},
                       {"id": 1, "address": "127.0.0.1:5001"}]}
            """);
    assertThat(config.nodes())
        .map(node -> node.grpc().listen().port() + " " + node.http().listen().port())
        .containsExactly("5000 9000", "5001 6081");
    assertThatThrownBy(() -> parse("peers: [{id: 1, address: 'a:1', http: 'a:2', grpc: 'a:3'}]"))
        .hasMessageContaining("peers.1.grpc");
  }

  @Test
  void aFileOfALaterFormatIsRefused() {
    ClusterConfig config = parse(CLUSTER);
    assertThat(parse(ClusterYaml.writeWithFormat(config, 3))).isEqualTo(config);
    assertThat(parse(ClusterYaml.writeWithFormat(config, 4))).isEqualTo(config);
    assertThat(parse(ClusterYaml.writeWithFormat(config, 5))).isEqualTo(config);
    assertThatThrownBy(() -> parse(CLUSTER + "format: 99"))
        .hasMessageContaining("start the version that wrote this file");
  }
}
