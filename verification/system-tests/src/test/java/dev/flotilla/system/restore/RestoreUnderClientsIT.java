package dev.flotilla.system.restore;

import static dev.flotilla.system.restore.EveryWatcher.PREFIX;
import static dev.flotilla.system.restore.EveryWatcher.TOLD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.KeyspaceEntry;
import dev.flotilla.client.Lock;
import dev.flotilla.client.Request;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.node.BalancerInstance;
import dev.flotilla.system.cluster.ReplaceableNodes;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The nodes are replaced and restored again and again, while a balancer and a client run. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class RestoreUnderClientsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private Path directory;
  private ReplaceableNodes nodes;
  private ClusterConfig firstLife;
  private int port;
  private int etcdPort;
  private BalancerInstance balancer;
  private FlotillaClient client;
  private String backups;
  private List<String> backedUp;

  @BeforeAll
  void startAndBackUp(@TempDir Path temporary) throws IOException {
    directory = temporary;
    backups = directory.resolve("backups").toString();
    nodes = new ReplaceableNodes(directory, 3);
    firstLife = nodes.config();
    port = firstLife.balancer().advertise().port();
    etcdPort = firstLife.balancer().etcd().advertise().port();
    run(ExitCode.DONE, "init");
    balancer = BalancerInstance.start(firstLife, BalancerInstance.DashboardOptions.NONE, null);
    client = FlotillaClient.connect(firstLife.node(1).grpcAddress()).withTimeout(PATIENCE);
    client.executeAll(
        IntStream.range(0, 300).mapToObj(i -> Request.put("key/" + i, "value " + i)).toList());
    client.keyspace().put("config", "1");
    backedUp = content();
    assertThat(backedUp).hasSize(301);
    run(ExitCode.DONE, "backup", "create", backups);
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    balancer.close();
    nodes.close();
  }

  private String run(int exitCode, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cluster", nodes.file()));
    CommandRun command = new CommandRun();
    int status = command.run(all.toArray(String[]::new));
    String printed = command.out() + command.err();
    assertThat(status).as(printed).isEqualTo(exitCode);
    return printed;
  }

  private List<String> content() {
    return Stream.concat(
            client.scan("").map(key -> key.text() + "@" + key.revision()),
            client.keyspace().list("config").stream().map(KeyspaceEntry::text))
        .toList();
  }

  private HttpResponse<String> post(int to, String path, String body) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + to + path))
              .POST(HttpRequest.BodyPublishers.ofString(body))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  @Order(1)
  void aClusterWithDataIsRefused() {
    assertThat(run(ExitCode.BAD_CONFIGURATION, "restore", backups, "--open"))
        .contains("Nothing was changed: the cluster is not empty");
    assertThat(content()).isEqualTo(backedUp);
  }

  @Test
  @Order(2)
  void aDamagedOrMissingObjectIsNamed() throws IOException {
    Path object;
    try (Stream<Path> files = Files.walk(Path.of(backups))) {
      object =
          files
              .filter(Files::isRegularFile)
              .max(Comparator.comparingLong(file -> file.toFile().length()))
              .orElseThrow();
    }
    String name = String.valueOf(object.getFileName());
    byte[] intact = Files.readAllBytes(object);
    byte[] damaged = intact.clone();
    damaged[damaged.length / 2] ^= 1;
    Files.write(object, damaged);
    assertThat(run(ExitCode.FAILED, "restore", backups, "--dry-run"))
        .contains(name + " is damaged");
    Files.delete(object);
    assertThat(run(ExitCode.FAILED, "restore", backups, "--dry-run"))
        .contains(name + " is missing");
    Files.write(object, intact);
    assertThat(run(ExitCode.DONE, "restore", backups, "--dry-run"))
        .containsPattern("etcd +mvcc +1 ");
  }

  @Test
  @Order(3)
  void watchersAndLockHoldersAreToldOfTwoRestoresOfOneBackup() throws Exception {
    String dryRun = run(ExitCode.DONE, "restore", backups, "--dry-run", "-o", "json");
    String time = Json.MAPPER.readTree(dryRun).path("time").asString();
    long token = 0;
    long revision = 0;
    for (int groups : List.of(2, 5)) {
      try (EveryWatcher watchers = new EveryWatcher(client, port, etcdPort)) {
        Lock lock = client.keyspace().lock("job");
        assertThat(lock.token()).isGreaterThan(token);
        token = lock.token();
        long written = client.put(PREFIX + "lost", "1");
        assertThat(written).isGreaterThan(revision);
        revision = written;
        client.keyspace().put(PREFIX + "lost", "1");
        watchers.expect(PREFIX + "lost");

        nodes.replace(groups);
        run(ExitCode.DONE, "restore", backups, "--open", "--to", time);
        assertThat(content()).isEqualTo(backedUp);
        client.keyspace().put(PREFIX + "new", "1");
        client.put(PREFIX + "new", "1");
        watchers.expect(PREFIX + "lost", TOLD);
        lock.ended().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      }
    }
    assertThat(client.keyspace().lock("job").token()).isGreaterThan(token);
    assertThat(client.put(PREFIX + "lost", "2")).isGreaterThan(revision);
    assertThat(post(port, "/v1/kv/count?add=7", "").body()).contains("7");
    run(ExitCode.DONE, "verify");
  }

  @Test
  @Order(4)
  void theRestoredClusterMovesSlotsAndIsBackedUpIntoTheSameTarget() {
    List<String> before = content();
    run(ExitCode.DONE, "groups", "remove", "g5");
    assertThat(content()).isEqualTo(before);
    run(ExitCode.DONE, "backup", "create", backups);
    assertThat(run(ExitCode.DONE, "restore", backups, "--dry-run"))
        .containsPattern("etcd +mvcc +3 ");
  }

  @Test
  @Order(5)
  void aNodeFromBeforeIsDismissedAndAnEmptyOneJoins() throws Exception {
    nodes.stop(3);
    assertThat(
            nodes
                .start(firstLife, 3)
                .stopRequested()
                .get(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .message())
        .startsWith("The cluster was restored from a backup, and n3 has data from before");
    nodes.stop(3);

    FileTree.delete(nodes.config().node(3).directory());
    nodes.start(nodes.config(), 3);
    Awaitility.await().atMost(PATIENCE).untilAsserted(() -> run(ExitCode.DONE, "verify"));
  }

  @Test
  @Order(6)
  void refusedRestoresLeaveTheNodesReadyForASnapshotOfEtcdctl() throws Exception {
    Path snapshot = directory.resolve("snapshot.db");
    try (OutputStream file = Files.newOutputStream(snapshot)) {
      for (String line : post(etcdPort, "/v3/maintenance/snapshot", "{}").body().lines().toList()) {
        String blob = Json.MAPPER.readTree(line).path("result").path("blob").asString("");
        file.write(Base64.getDecoder().decode(blob));
      }
    }
    nodes.replace(1);

    assertThat(run(ExitCode.BAD_CONFIGURATION, "restore", backups)).contains("with --open");
    assertThat(run(ExitCode.FAILED, "restore", backups, "--open", "--to", "2020-01-01T00:00Z"))
        .contains("is before the archive");
    assertThat(run(ExitCode.USAGE, "restore", backups, "--to", "14:05")).contains("with its zone");
    byte[] whole = Files.readAllBytes(snapshot);
    Path half = Files.write(directory.resolve("half.db"), Arrays.copyOf(whole, 2_000));
    assertThat(run(ExitCode.FAILED, "restore", half.toString(), "--open"))
        .contains("half.db is cut short");
    assertThat(run(ExitCode.FAILED, "restore", backups, "--open", "--to", "2999-01-01T00:00Z"))
        .contains("is after the archive");
    assertThat(
            post(etcdPort, "/v3/kv/range", "{\"key\":\"Y29uZmln\",\"serializable\":true}")
                .statusCode())
        .as("an empty node does not say that a key is absent")
        .isNotEqualTo(200);

    // The command fails at its last step, after all groups have been bootstrapped.
    Path undeletable = directory.resolve("backups");
    run(ExitCode.FAILED, "restore", snapshot.toString(), "--open", "--pending-file=" + undeletable);
    client.put("meanwhile", "1");
    assertThat(run(ExitCode.BAD_CONFIGURATION, "restore", backups, "--open"))
        .contains("has already founded groups on the snapshot");
    assertThat(run(ExitCode.DONE, "restore", snapshot.toString())).contains("finishes it");
    assertThat(client.delete("meanwhile")).isTrue();
    assertThat(content()).containsExactly("1");
  }
}
