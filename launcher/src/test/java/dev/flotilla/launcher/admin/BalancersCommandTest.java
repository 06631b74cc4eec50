package dev.flotilla.launcher.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.ConfiguredBalancers;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node and its balancers in this JVM. The file lists b1 and b2, and b2 never starts. */
@Tag("slow")
final class BalancersCommandTest {
  @TempDir Path temp;
  private Path file;

  @Test
  void commandsFindAnyLiveBalancerAndTheStatusNamesTheOthers() throws Exception {
    int base = FreePorts.base();
    file =
        Files.writeString(
            temp.resolve("shop.yaml"),
            """
            cluster: shop
            bootstrap: true
            groups: [{name: g1, nodes: [n1]}]
            nodes: [{name: n1, grpc: "127.0.0.1:%d", http: "127.0.0.1:%d"}]
            balancers: [{name: b2, http: "127.0.0.1:%d"}, {name: b1, http: "127.0.0.1:%d"}]
            """
                .formatted(base - 1_079, base + 1, base + 2, base));
    ClusterConfig config = ClusterYaml.read(file, Overrides.none());
    try (NodeResources resources = NodeResources.create(config, config.nodes())) {
      NodeInstance node =
          new NodeInstance(
              config,
              config.node(1),
              resources,
              false,
              (_, reason, cause) -> {
                throw new AssertionError(reason, cause);
              });
      try {
        useBalancers(base + 3);
        startWithoutFounders(base + 4);
      } finally {
        node.shutdown(5_000);
      }
    }
  }

  private void useBalancers(int unlistedPort) throws IOException {
    try (BalancerInstance _ = start("b3", "balancer.http=127.0.0.1:" + unlistedPort)) {
      try (BalancerInstance _ = start("b1")) {
        // Only a registered balancer shows a version.
        soon(() ->
            assertThat(run("balancers")).containsPattern("(?s)b1 +up +\\w.*b2 +down.*b3 +up"));
        run("set greeting hello");
      }
      assertThat(run("get greeting")).contains("hello");
      soon(() ->
          assertThat(run("status")).containsPattern("b1 is (stopped|down), b2 is down, b3 is up"));
      assertThat(run("balancers remove b1")).contains("b1 is removed");
      assertThat(run("status"))
          .contains("b2: this balancer is down", "but b2 needs attention")
          .doesNotContain("b1");

      String unregistered = "127.0.0.1:" + (unlistedPort + 1);
      String listed = Files.readString(file);
      Files.writeString(file, listed + "balancer: {http: \"" + unregistered + "\"}");
      assertThat(run("status")).contains(unregistered + " is down");
      Files.writeString(file, listed);
    }
    soon(() ->
        assertThat(run("status")).contains("and no other serves HTTP, Redis or etcd clients"));
  }

  /**
   * Starts a balancer from a file whose only initial group member is gone, as after a machine
   * replacement.
   */
  private void startWithoutFounders(int deadPort) throws IOException {
    Files.writeString(
        file,
        Files.readString(file)
            .replace("nodes: [n1]", "nodes: [n2]")
            .replace(
                "}]\nbalancers",
                "}, {name: n2, grpc: \"127.0.0.1:" + deadPort + "\"}]\nbalancers"));
    try (BalancerInstance _ = start("b1")) {
      soon(() -> assertThat(run("get greeting")).contains("hello"));
    }
  }

  private BalancerInstance start(String name, String... sets) throws IOException {
    Overrides overrides = Overrides.of(List.of(sets), Map.of());
    ClusterConfig config =
        ConfiguredBalancers.select(
                given -> ClusterYaml.read(file, given), name, overrides, _ -> true)
            .config();
    return BalancerInstance.start(config, BalancerInstance.DashboardOptions.NONE, null);
  }

  private String run(String line) {
    CommandRun run = new CommandRun();
    assertThat(run.run((line + " --cluster " + file).split(" "))).as(run::err).isZero();
    return run.out();
  }

  private static void soon(ThrowingRunnable check) {
    await().atMost(Duration.ofMinutes(1)).untilAsserted(check);
  }
}
