package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.ShardedWatch;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests recovery from quorum loss with five processes and TLS. When n2 and n3 are killed, g1 (n1,
 * n2, n3) and meta (n2, n3, n5) lose their majority, etcd (n1, n2, n4) loses one voter, and g2
 * loses none.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class LostMajorityIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> KEYS = IntStream.range(0, 40).mapToObj(i -> "k" + i).toList();

  @TempDir private static Path directory;

  private static TestCluster cluster;
  private static Path tls;
  private static FlotillaClient client;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        ClusterBuilder.in(directory.resolve("data"))
            .up("--processes", "--secure", "--groups", "2", "--nodes", "5");
    tls = cluster.directory().resolve("tls");
    client =
        FlotillaClient.builder(cluster.file().nodes().getFirst().grpc())
            .tls(tls.resolve("ca.crt"), tls.resolve("admin.crt"), tls.resolve("admin.key"))
            .timeout(PATIENCE)
            .connect();
  }

  @AfterAll
  static void stop() throws IOException {
    try (TestCluster _ = cluster;
        FlotillaClient _ = client) {
      // Closes whichever has started.
    }
  }

  private static ConditionFactory soon() {
    return Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(250));
  }

  private static String run(int exitCode, Path data, String... arguments) {
    CommandRun run = new CommandRun();
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cluster", data.toString()));
    assertThat(run.run(all.toArray(String[]::new)))
        .as(() -> run.out() + run.err())
        .isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private static String run(int exitCode, String... arguments) {
    return run(exitCode, cluster.directory(), arguments);
  }

  @Test
  @Order(1)
  void theFirstGroupAndMetaAreRecoveredAndTheLostNodesStayOut() throws Exception {
    long revision = KEYS.stream().mapToLong(key -> client.put(key, "before")).max().orElseThrow();
    client.keyspace().put("config", "kept");
    soon().untilAsserted(() -> run(0, "verify"));
    ShardedWatch watch = client.watch("k");
    assertThat(watch.next(Duration.ofMillis(10))).isEmpty();
    assertThat(run(1, "recover", "g1", "--lost", "n2,n3")).contains("they are not lost");

    cluster.kill("n2");
    cluster.kill("n3");
    soon()
        .untilAsserted(() ->
            assertThat(run(0, "recover", "meta", "--lost", "n2,n3", "--dry-run"))
                .contains("It needs: flotilla recover g1", "Nothing was changed."));
    assertThat(run(1, "recover", "g1", "--lost", "n2,n3"))
        .contains("flotilla recover meta --lost n2,n3");

    Path printed = directory.resolve("recover.out");
    String data = cluster.directory().toString();
    Process recover = TestCluster.begin(printed, "recover", "meta", "--lost", "n2,n3", "-c", data);
    try {
      recover.getOutputStream().write("meta\n".getBytes(StandardCharsets.UTF_8));
      recover.getOutputStream().close();
      assertThat(recover.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } finally {
      recover.destroyForcibly();
    }
    assertThat(recover.exitValue()).as(Files.readString(printed)).isZero();
    assertThat(Files.readString(printed))
        .contains(
            "The newest log is the replica on n5",
            "meta serves again on n1, n4 and n5.",
            "The lost members of etcd are replaced",
            "It needs: flotilla recover g1");
    assertThat(run(0, "recover", "g1", "--lost", "n2,n3", "--confirm", "g1"))
        .contains("g1 serves again on n1, n4 and n5.", "kept/g1-");

    assertThat(KEYS).allMatch(key -> client.get(key).orElseThrow().text().equals("before"));
    assertThatThrownBy(() -> watch.next(PATIENCE))
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContaining("are gone");
    assertThat(KEYS.stream().mapToLong(key -> client.put(key, "after")).max().orElseThrow())
        .isGreaterThan(revision + 1_000_000);
    // Through the balancer, which has run all the time.
    soon().untilAsserted(() -> assertThat(run(0, "scan", "k")).contains(KEYS));

    soon()
        .untilAsserted(() ->
            assertThat(run(0, "members", "etcd")).contains("n5").doesNotContain("n2", "learner"));
    soon().untilAsserted(() -> run(0, "verify"));
    for (String lost : List.of("n2", "n3")) {
      assertThat(cluster.command("node", lost).output())
          .contains(lost + " was removed from the cluster.");
    }
    assertThat(run(0, "status")).doesNotContain("n2", "n3");
  }

  @Test
  @Order(2)
  void theSnapshotOfEtcdctlFoundsAnotherCluster() throws Exception {
    Path etcdctl = Path.of("/usr/bin/etcdctl");
    assumeTrue(Files.isExecutable(etcdctl), "etcdctl is missing: package etcd-client");
    client.keyspace().put("config", "saved");
    ClusterConfig config =
        ClusterYaml.read(Path.of(cluster.file().configuration()), Overrides.none());
    Path snapshot = directory.resolve("snapshot.db");
    Path printed = directory.resolve("etcdctl.out");
    ProcessBuilder builder =
        new ProcessBuilder(
            etcdctl.toString(),
            "--endpoints=https://127.0.0.1:" + config.balancer().etcd().listen().port(),
            "--cacert=" + tls.resolve("ca.crt"),
            "--cert=" + tls.resolve("admin.crt"),
            "--key=" + tls.resolve("admin.key"),
            "snapshot",
            "save",
            snapshot.toString());
    builder.environment().put("ETCDCTL_API", "3");
    Process save = builder.redirectErrorStream(true).redirectOutput(printed.toFile()).start();
    try {
      assertThat(save.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } finally {
      save.destroyForcibly();
    }
    assertThat(Files.readString(printed)).contains("Snapshot saved at");
    client.keyspace().put("config", "later");

    String[] up = {"--restore", snapshot.toString(), "--groups", "1", "--nodes-per-group", "1"};
    try (TestCluster restored = ClusterBuilder.in(directory.resolve("restored")).up(up);
        FlotillaClient reader = FlotillaClient.connect(restored.file().nodes().getFirst().grpc())) {
      assertThat(reader.keyspace().get("config").orElseThrow().text()).isEqualTo("saved");
      assertThat(reader.get(KEYS.getFirst())).as("sharded keys are not in the file").isEmpty();
    }
  }
}
