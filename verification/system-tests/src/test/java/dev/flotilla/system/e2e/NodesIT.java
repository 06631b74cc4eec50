package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Adds one node to a {@code flotilla up} cluster with TLS and removes another. Both changes must
 * survive a restart.
 *
 * <p>{@code -Dflotilla.nodes.processes=true} runs each node in a separate process.
 */
class NodesIT {
  @TempDir private Path directory;

  private String run(String... arguments) {
    CommandRun run = new CommandRun();
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cluster", directory.resolve("data").toString()));
    assertThat(run.run(all.toArray(String[]::new))).as(run.out() + run.err()).isZero();
    return run.out();
  }

  @Test
  void aNewNodeAndANewGroupSurviveARestartAndARemovedNodeStaysAway() throws Exception {
    List<String> up =
        new ArrayList<>(List.of("--secure", "--groups", "1", "--nodes-per-group", "2"));
    if (Boolean.getBoolean("flotilla.nodes.processes")) {
      up.add("--processes");
    }
    try (TestCluster cluster =
        ClusterBuilder.in(directory.resolve("data")).up(up.toArray(String[]::new))) {
      run("set", "greeting", "hello");
      cluster.startNew("n3", "--zone", "b");
      cluster.awaitListed("n3");
      Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> run("nodes").contains("n3"));
      run("groups", "add", "events", "--kind", "mvcc", "--nodes", "n2,n3");
      run("nodes", "remove", "n1");
      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> cluster.output().contains("was removed from the cluster"));
      assertThat(run("status")).contains("events", "n3").doesNotContain("n1");

      assertThat(cluster.interrupt()).isZero();
      cluster.up();
      assertThat(cluster.output()).containsPattern("n3 +g1,etcd,meta,events").doesNotContain("n1 ");
      assertThat(run("get", "greeting")).contains("hello");
    }
  }
}
