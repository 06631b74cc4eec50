package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostedGroupsTest {
  @TempDir Path temp;

  private static List<String> hostedBy(ClusterConfig config, int node) {
    return HostedGroups.hostedBy(config, config.node(node)).stream()
        .map(ClusterConfig.Group::name)
        .toList();
  }

  @Test
  void aNodeHostsItsConfiguredGroupsAndThoseWithDataOnDisk() throws Exception {
    ClusterConfig config = new LocalLayout(8_080, 3, 1).config("c", temp);
    ClusterConfig joined = config.with(config.node(1).withJoins(List.of(3)));
    assertThat(hostedBy(config, 1)).containsExactly("g1", "etcd", "meta");
    assertThat(hostedBy(joined, 1)).containsExactly("g1", "g3", "etcd", "meta");

    Files.createDirectories(config.node(1).directory().resolve("groups/g2"));
    Files.createDirectories(config.node(1).directory().resolve("groups/g9"));
    assertThat(hostedBy(config, 1)).containsExactly("g1", "g2", "etcd", "meta");
    assertThat(hostedBy(joined, 1)).containsExactly("g1", "g2", "g3", "etcd", "meta");
  }

  @Test
  void aFoundersMissingDataIsReportedUnlessTheClusterIsBootstrapping() throws Exception {
    ClusterConfig begins = new LocalLayout(8_080, 2, 1).config("c", temp);
    ClusterConfig config = begins.withBootstrap(false).with(begins.node(1).withJoins(List.of(2)));
    assertThat(HostedGroups.withMissingData(begins, begins.node(1))).isEmpty();
    assertThat(HostedGroups.withMissingData(config, config.node(1)))
        .extracting(ClusterConfig.Group::name)
        .containsExactly("g1", "etcd", "meta");

    Files.createDirectories(config.node(1).directory().resolve("groups/g1"));
    Files.createDirectories(config.node(1).directory().resolve("groups/g1001"));
    Files.createDirectories(config.node(1).directory().resolve("groups/g1002"));
    assertThat(HostedGroups.withMissingData(config, config.node(1))).isEmpty();
  }
}
