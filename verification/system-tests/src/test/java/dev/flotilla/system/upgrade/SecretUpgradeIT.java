package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster of the previous release, with access control and without TLS, is upgraded one process
 * at a time. Nobody is locked out until {@code finalize}, which waits for the secret.
 */
final class SecretUpgradeIT {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir Path temp;

  @AutoClose private ProcessCluster cluster;

  private String token;
  private int writes;

  @Test
  void nodesRequireTheSecretFromFinalizeOn() throws Exception {
    Release old = Release.previous();
    cluster = ClusterBuilder.in(temp).release(old).group("g1", "n1, n2, n3").processes();
    cluster.startAndAwait(cluster::awaitHealthy);
    cluster.endBootstrap();
    token =
        Json.MAPPER
            .readTree(cluster.run("access", "enable", "-o", "json"))
            .path("token")
            .asString();
    Path secret = cluster.config().secretFile();
    // The secret of n3 is elsewhere, as if it ran on another machine.
    Path secretOfN3 = temp.resolve("other-machine.secret");

    try (FlotillaClient anonymous = direct().connect()) {
      restart(cluster.balancer(), Release.THIS, Map.of(), anonymous);
      Awaitility.await().atMost(PATIENCE).until(() -> Files.exists(secret));
      try (FlotillaClient holder = direct().secretFile(secret).connect()) {
        restart(cluster.node(1), Release.THIS, Map.of(), anonymous);
        assertThat(holder.get("count")).isPresent();
        restart(cluster.node(1), old, Map.of(), anonymous);
        restart(cluster.node(1), Release.THIS, Map.of(), anonymous);
        restart(cluster.node(2), Release.THIS, Map.of(), anonymous);
        restart(
            cluster.node(3),
            Release.THIS,
            Map.of("FLOTILLA_SECRET_FILE", secretOfN3.toString()),
            anonymous);

        CommandRun refused = new CommandRun();
        assertThat(refused.run("upgrade", "finalize", "--cluster=" + cluster.file())).isOne();
        assertThat(refused.err()).contains("Nothing was changed", "Copy " + secret, "of n3,");
        restart(cluster.node(2), old, Map.of(), anonymous);
        restart(cluster.node(2), Release.THIS, Map.of(), anonymous);

        Files.copy(secret, secretOfN3);
        assertThat(cluster.run("upgrade", "finalize")).contains("Finalized");

        assertThatThrownBy(() -> anonymous.get("count")).hasMessageContaining("cluster's secret");
        assertServes(holder);
      }
    }
    try (FlotillaClient user = direct().token(token).connect()) {
      assertServes(user);
    }
    assertThat(cluster.run("verify", "--timeout", "2m")).contains("All replicas have the same");
    assertThat(cluster.printed()).doesNotContain(Files.readString(secret).strip());
  }

  private FlotillaClientBuilder direct() {
    return FlotillaClient.builder(cluster.addresses().toArray(String[]::new)).timeout(PATIENCE);
  }

  private void restart(
      ServerProcess process,
      Release release,
      Map<String, String> variables,
      FlotillaClient direct) {
    process.stop();
    process.start(release, variables);
    cluster.awaitHealthy();
    assertServes(direct);
  }

  /** Writes with this client, and reads through the balancer. */
  private void assertServes(FlotillaClient client) {
    long revision = client.put("count", Integer.toString(++writes));
    try (FlotillaClient user =
        FlotillaClient.builder("http://" + cluster.balancerAddress())
            .timeout(PATIENCE)
            .token(token)
            .connect()) {
      assertThat(user.get("count").orElseThrow().revision()).isEqualTo(revision);
    }
  }
}
