package dev.flotilla.launcher.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the recovery from a lost root token described in docs/operate/access.md, in a cluster
 * without TLS.
 */
@Tag("slow")
final class AccessRecoveryTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path temp;

  @Test
  void whoReachesTheNodesGetsANewRootTokenAndKeepsTheUsers() throws Exception {
    Path data = Files.createDirectory(temp.resolve("data"));
    try (InJvmCluster cluster = ClusterBuilder.in(data).upInThisJvm(1, 1)) {
      ClusterConfig config = cluster.config();
      String url = "http://" + config.balancer().advertise();
      // The first request waits for the web framework to start, which is slow on a busy machine.
      token("access", "add-user", "ann", "-c", url, "--timeout", "2m");
      String lost = token("access", "enable", "-c", url);
      assertThat(new CommandRun().run("access", "enable", "-c", url)).isNotZero();
      CommandRun again = new CommandRun();
      assertThat(again.run("access", "enable", "-c", url, "--token-file", lost)).isZero();
      assertThat(again.out()).contains("Access is enabled").doesNotContain("FLOTILLA_TOKEN");

      String found = token("access", "recover", "-c", data.resolve("flotilla.yaml").toString());

      await()
          .atMost(TIMEOUT)
          .until(() -> new CommandRun().run("access", "-c", url, "--token-file", found) == 0);
      CommandRun ended = new CommandRun();
      assertThat(ended.run("access", "end-old-tokens", "root", "-c", url, "--token-file", found))
          .isZero();
      assertThat(new CommandRun().run("access", "-c", url, "--token-file", lost)).isNotZero();
      CommandRun list = new CommandRun();
      list.run("access", "-c", url, "--token-file", found);
      assertThat(list.out()).contains("ann");
    }
  }

  /** Runs a command that prints a token, and returns a file with it. */
  private String token(String... command) throws Exception {
    CommandRun run = new CommandRun();
    assertThat(run.run((String.join("\n", command) + "\n-o\njson").split("\n")))
        .as(run.err())
        .isZero();
    String token = Json.MAPPER.readTree(run.out()).path("token").asString();
    return Files.writeString(temp.resolve(command[1]), token).toString();
  }
}
