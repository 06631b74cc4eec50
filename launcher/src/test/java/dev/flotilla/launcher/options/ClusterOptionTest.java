package dev.flotilla.launcher.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The earlier spellings of --cluster never send a command to another cluster. */
final class ClusterOptionTest {
  private static final Map<String, String> EARLIER =
      Map.of("FLOTILLA_BALANCER", "far:9", "FLOTILLA_DATA_DIR", "there");

  private static ClusterOption parse(Map<String, String> environment, String... arguments) {
    return CommandLine.populateCommand(new ClusterOption(environment), arguments);
  }

  @Test
  void theLegacyBalancerAndDataDirVariablesWorkTogether() {
    assertThat(parse(EARLIER).balancer()).contains(URI.create("http://far:9"));
    assertThat(parse(EARLIER).directory()).isEqualTo(Path.of("there"));
    assertThat(parse(Map.of("FLOTILLA_DATA_DIR", "there")).balancer()).isEmpty();
  }

  @Test
  void flagsAndTheClusterVariableOverrideTheLegacyVariables() {
    assertThat(parse(EARLIER, "-c", "here").balancer()).isEmpty();
    ClusterOption both = parse(Map.of("FLOTILLA_BALANCER", "far:9", "FLOTILLA_CLUSTER", "here"));
    assertThat(both.balancer()).isEmpty();
    assertThat(both.directory()).isEqualTo(Path.of("here"));
  }

  @Test
  void anEmptyClusterVariableDoesNotSelectTheDefaultCluster() {
    Map<String, String> empty = Map.of("FLOTILLA_CLUSTER", "");
    assertThatThrownBy(parse(empty)::directory).hasMessageContaining("FLOTILLA_CLUSTER is empty");
    assertThatThrownBy(parse(empty)::balancer).hasMessageContaining("FLOTILLA_CLUSTER is empty");
    assertThat(parse(empty, "-c", "here").directory()).isEqualTo(Path.of("here"));
  }

  @Test
  void theConfigFlagCanBeCombinedWithDataDir() {
    assertThat(parse(Map.of(), "--config", "a.yaml", "--data-dir", "here").file())
        .contains(Path.of("a.yaml"));
  }

  @Test
  void aServersClusterFileIsTheDefaultExceptForLocalClusters(@TempDir Path etc) throws Exception {
    Path installed =
        Files.writeString(
            etc.resolve("cluster.yaml"),
            """
            cluster: shop
            tls: tls
            groups: [{name: g1, nodes: [n1]}]
            nodes: [{name: n1, grpc: "127.0.0.1:7001"}]
            """);
    ClusterOption plain = new ClusterOption(Map.of(), installed, () -> false);
    assertThat(plain.balancer()).isEmpty();
    assertThat(plain.config().clusterId()).isEqualTo("shop");
    assertThat(plain.directory()).isEqualTo(Path.of("flotilla-data"));

    assertThat(new ClusterOption(Map.of(), installed, () -> true).balancer())
        .as("another cluster has the default port")
        .isPresent();
    assertThat(new ClusterOption(EARLIER, installed, () -> false).file()).isEmpty();

    Files.writeString(installed, "cluster: [");
    assertThat(new ClusterOption(Map.of(), installed, () -> true).balancer()).isPresent();
  }

  @Test
  void aCommandForTheLocalClusterRefusesABalancer() {
    assertThatThrownBy(parse(Map.of(), "-c", "http://near:8")::directory)
        .hasMessageContaining("near:8");
  }

  @Test
  void commandsFindANodeWhereTheRunningClusterHasPutIt(@TempDir Path directory) throws Exception {
    runWithMovedNode(directory, ProcessHandle.current().pid());

    for (Path named : List.of(directory, directory.resolve("flotilla.yaml"))) {
      assertThat(parse(Map.of(), "-c", named.toString()).config().node(1).grpcAddress())
          .isEqualTo("127.0.0.1:17001");
    }
  }

  @Test
  void theSettingsOfAClusterThatWasKilledEndWithIt(@TempDir Path directory) throws Exception {
    runWithMovedNode(directory, Integer.MAX_VALUE);

    assertThat(parse(Map.of(), "-c", directory.toString()).config().node(1).grpcAddress())
        .isEqualTo("127.0.0.1:7001");
  }

  private static void runWithMovedNode(Path directory, long pid) throws Exception {
    new DataDirectory(directory).prepare(new LocalLayout(8_080, 1, 1), Overrides.none());
    Files.writeString(
        directory.resolve("cluster.json"),
        """
        {"cluster":"c","version":"1","launcherPid":%d,"processes":false,"startedMillis":1,
         "configuration":"f","groups":[],"nodes":[],"balancer":{"pid":1,"http":"h:1"},
         "nodeArguments":[],"settings":{"nodes.n1.grpc":"127.0.0.1:17001"}}
        """
            .formatted(pid));
  }
}
