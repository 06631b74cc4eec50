package dev.flotilla.launcher.recover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.raft.env.FileTree;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.layout.LayoutFile;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.testing.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code flotilla recover} against nodes that run in this JVM and use real sockets. */
@Tag("slow")
@Timeout(90)
final class RecoverCommandTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final List<String> KEYS = IntStream.range(0, 20).mapToObj(i -> "k" + i).toList();

  @TempDir private Path temp;

  private final Map<Integer, NodeInstance> nodes = new TreeMap<>();
  private final List<String> fatal = new CopyOnWriteArrayList<>();
  private ClusterConfig file;
  private NodeResources resources;

  private void found(int size, String groups) throws IOException {
    int base = FreePorts.base();
    StringBuilder text = new StringBuilder("cluster: shop\ngroups:\n" + groups + "nodes:\n");
    for (int id = 1; id <= size; id++) {
      text.append(
          "  - {name: n%d, grpc: \"127.0.0.1:%d\", http: \"127.0.0.1:%d\"}\n"
              .formatted(id, base - 1_080 + id, base + id));
    }
    text.append("balancer: {http: \"127.0.0.1:%d\"}\n".formatted(base));
    file = ClusterYaml.read(Files.writeString(temp.resolve("shop.yaml"), text), Overrides.none());
    resources = NodeResources.create(file, file.nodes());
    for (int id = 1; id <= size; id++) {
      start(id);
    }
    run("init");
    soon().until(() -> file.nodes().stream().allMatch(RecoverCommandTest::knowsAllFolders));
  }

  private static boolean knowsAllFolders(ClusterConfig.Node node) {
    return LayoutFile.read(node.directory()).orElseThrow().nodes().values().stream()
        .allMatch(known -> known.getIncarnation() != 0);
  }

  @AfterEach
  void stopAll() throws IOException {
    stop(nodes.keySet().stream().mapToInt(id -> id).toArray());
    if (resources != null) {
      resources.close();
    }
    assertThat(fatal).isEmpty();
  }

  private void start(int id) throws IOException {
    nodes.put(
        id, new NodeInstance(file, file.node(id), resources, false, (_, why, _) -> fatal.add(why)));
  }

  private void stop(int... ids) throws IOException {
    for (int id : ids) {
      nodes.remove(id).shutdown(0);
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(PATIENCE).pollDelay(Duration.ZERO).ignoreExceptions();
  }

  private String[] onCluster(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cluster", temp.resolve("shop.yaml").toString()));
    return all.toArray(String[]::new);
  }

  private String run(String... arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(onCluster(arguments))).as(() -> run.out() + run.err()).isZero();
    return run.out();
  }

  /** Returns the exit code and all that was printed. */
  private String recover(String typed, String... arguments) {
    CommandRun run = new CommandRun();
    ByteArrayInputStream in = new ByteArrayInputStream(typed.getBytes(StandardCharsets.UTF_8));
    int code = run.run(new RecoverCommand(run.terminal, in), onCluster(arguments));
    return "exit " + code + "\n" + run.out() + run.err();
  }

  private void awaitPlan(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--dry-run");
    soon()
        .untilAsserted(() ->
            assertThat(recover("", all.toArray(String[]::new)))
                .startsWith("exit 0")
                .contains("has lost its majority", "Nothing was changed."));
  }

  private FlotillaClient connect(int node) {
    return FlotillaClient.builder(file.node(node).grpcAddress()).timeout(PATIENCE).connect();
  }

  @Test
  void twoNodesOnEmptyDisksFoundTheGroupAgainWithTheThird() throws IOException {
    found(3, "  - {name: g1, nodes: [n1, n2, n3]}\n");
    try (FlotillaClient client = connect(1)) {
      KEYS.forEach(key -> client.put(key, "before"));
      soon().until(() -> run("verify") != null);
      assertThat(recover("g1\n", "g1")).startsWith("exit 1").contains("g1 has a leader");
      stop(2, 3);
      for (int id : List.of(2, 3)) {
        FileTree.delete(file.node(id).directory());
        start(id);
      }

      assertThat(recover("", "meta", "--lost", "n2,n3")).contains("exit 1", "they are not lost");
      awaitPlan("meta");
      assertThat(recover("yes\n", "meta")).contains("exit 1", "Nothing was changed.");
      assertThat(recover("", "meta")).contains("exit 1", "--confirm meta");
      assertThat(recover("meta\n", "meta"))
          .contains("exit 0", "meta serves again on n1, n2 and n3.", "flotilla recover g1");
      assertThat(recover("", "g1", "--confirm", "g1"))
          .contains("exit 0", "g1 serves again on n1, n2 and n3.");

      assertThat(KEYS).allMatch(key -> client.get(key).orElseThrow().text().equals("before"));
      assertThat(recover("", "g1")).contains("exit 0", "There is nothing to do.");
      run("verify");
    }
  }

  @Test
  void pruningShowsItsCutOff() throws Exception {
    found(1, "  - {name: g1, nodes: [n1]}\n");
    String backups = temp.resolve("backups").toString();
    Instant before = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    run("backup", "create", backups);

    String shown = run("backup", "prune", backups, "--keep", "1min", "--dry-run=yes");

    assertThat(shown).startsWith("The cut-off is ").contains("Would delete 0 objects");
    Instant cutOff =
        Instant.parse(shown.substring("The cut-off is ".length(), shown.indexOf("Z") + 1));
    assertThat(cutOff.plus(Duration.ofMinutes(1))).isBetween(before, Instant.now());
    assertThat(run("backup", "prune", backups, "--keep", "2w", "-o", "json"))
        .startsWith("{")
        .contains("\"cutOff\":\"2");
  }

  @Test
  void withoutASurvivorTheArchiveHasMetaAndTheGroupAndTheOldNodesStop() throws Exception {
    found(
        3,
        """
          - {name: g1, nodes: [n1, n2]}
          - {name: g2, nodes: [n3]}
        """);
    String backups = temp.resolve("backups").toString();
    try (FlotillaClient client = connect(3)) {
      KEYS.forEach(key -> client.put(key, "archived"));
      run("backup", "create", backups);
      long lostRevision =
          KEYS.stream().mapToLong(key -> client.put(key, "late")).max().orElseThrow();
      stop(1, 2);

      assertThat(recover("", "meta", "--lost", "n1,n2")).contains("exit 1", "No copy is left");
      assertThat(recover("meta\n", "meta", "--lost", "n1,n2", "--archive", backups))
          .contains("exit 0", "The newest log is the archive in", "meta serves again on n3.");
      assertThat(recover("", "g1")).contains("exit 1", "--accept-empty-slots");
      assertThat(recover("g1\n", "g1", "--archive", backups))
          .contains("exit 0", "It has 1 of its 2 voters.");

      assertThat(KEYS.stream().map(key -> client.get(key).orElseThrow().text()).toList())
          .containsOnly("archived", "late");
      String ofFirst =
          KEYS.stream()
              .filter(key -> client.get(key).orElseThrow().text().equals("archived"))
              .findFirst()
              .orElseThrow();
      assertThat(client.put(ofFirst, "after")).isGreaterThan(lostRevision);
    }

    // n1 and n2 are all the members of the old meta and g1, and share no group with n3.
    for (int id : List.of(1, 2)) {
      String why;
      try {
        start(id);
        why = nodes.get(id).stopRequested().get(PATIENCE.toSeconds(), TimeUnit.SECONDS).message();
      } catch (ServerException e) {
        why = e.getMessage();
      }
      assertThat(why).isEqualTo("n" + id + " was removed from the cluster.");
    }
  }

  @Test
  void badOptionsAreRefusedBeforeAnyNodeIsAsked() {
    assertThat(recover("", "g1", "--confirm", "g2")).contains("exit 2", "names g2, not g1");
    assertThat(recover("", "g1", "--floor", "-1")).contains("exit 2", "--floor");
    assertThat(recover("", "g1", "--generation", "a")).contains("exit 2", "needs --archive");
  }
}
