package dev.flotilla.launcher.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the status and metrics of a real cluster while a group is added and removed. */
@Tag("slow")
final class ChangingStatusTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path temp;

  @Test
  void statusAndMetricsFollowAGroupThatComesAndGoes() throws Exception {
    Path data = Files.createDirectory(temp.resolve("data"));
    try (InJvmCluster cluster = ClusterBuilder.in(data).upInThisJvm(1, 3)) {
      ClusterConfig config = cluster.config();
      String url = "http://" + config.balancer().advertise();
      List<String> sources = List.of(url, data.resolve("flotilla.yaml").toString());
      // With this weight of g1, the new group gets few slots.
      await().atMost(TIMEOUT).untilAsserted(() -> run("groups", "weight", "g1", "16", "-c", url));
      run("groups", "add", "g2", "-c", url);

      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            for (String source : sources) {
              assertThat(run("status", "-c", source, "-o", "json").replaceAll("\\s", ""))
                  .contains("\"g2\"", "\"done\":true")
                  .containsPattern("\"longestPauseMicros\":[1-9]");
            }
            assertThat(metrics(url))
                .containsPattern("flotilla_ring_share_ratio\\{group=\"g2\"} 0\\.0[1-9]")
                .contains("flotilla_balancer_redirects_total{group=\"g2\"}")
                .containsPattern("flotilla_move_longest_pause_seconds (?!0\\.0\\n)");
          });
      StringBuilder ofNodes = new StringBuilder();
      for (ClusterConfig.Node node : config.nodes()) {
        ofNodes.append(metrics("http://" + node.http().advertise()));
      }
      assertThat(ofNodes).containsPattern("flotilla_move_pause_duration_seconds_count.* [1-9]");

      run("groups", "remove", "g2", "-c", url);
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            for (String source : sources) {
              assertThat(run("status", "-c", source)).contains("g1").doesNotContain("g2");
            }
            assertThat(metrics(url)).contains("group=\"g1\"").doesNotContain("group=\"g2\"");
          });
    }
  }

  private static String run(String... command) {
    CommandRun run = new CommandRun();
    assertThat(run.run(command)).as(run.err()).isZero();
    return run.out();
  }

  private static String metrics(String url) throws IOException {
    try (InputStream in = URI.create(url + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
