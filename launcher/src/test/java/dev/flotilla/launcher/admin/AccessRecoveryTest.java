package dev.flotilla.launcher.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import io.grpc.Deadline;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
      assertThat(eventsOfNode(config))
          .filteredOn(event -> event.getKind() == EventKind.EVENT_KIND_ADMIN)
          .anySatisfy(event -> assertThat(event.getText()).contains("access recovery"));
    }
  }

  private static List<NodeEvent> eventsOfNode(ClusterConfig config) {
    try (ClusterConnection cluster = new ClusterConnection(config, TIMEOUT, false)) {
      StatusRequest all = StatusRequest.newBuilder().setEventsAfter(0).build();
      Deadline deadline = Deadline.after(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      NodeAnswer answer =
          cluster.admin().status(config.node(1).grpcAddress(), all, deadline).join();
      return ((NodeAnswer.Answered) answer).status().getEventsList();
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
