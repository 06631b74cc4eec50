package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.operator.LocalNodes;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Request;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.launcher.chaos.LocalCluster;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.system.faults.PlainHttp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Groups come and go on real processes, while clients count, list, watch, run transactions and add
 * to large collections. The long form:
 *
 * <pre>mvn -Pfull verify -Dit.test=ReshardingIT -Dflotilla.reshard=long</pre>
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ReshardingIT {
  private static final boolean LONG = "long".equals(System.getProperty("flotilla.reshard"));
  private static final int KEYS = LONG ? 1_000_000 : 20_000;
  private static final int CLIENTS = LONG ? 64 : 8;
  private static final Duration PATIENCE = Duration.ofMinutes(LONG ? 20 : 4);
  private static final long STUCK_SECONDS = 90;
  private static final ChangeOptions NOW = ChangeOptions.DEFAULT;
  private static final List<String> STEPS =
      List.of("import", "freeze", "seal", "decide", "activate", "release", "trim");

  private enum Victim {
    SOURCE,
    TARGET,
    META
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path directory;

  private static TestCluster cluster;
  private static FlotillaClient client;
  private static HttpApi balancer;
  private static TopologyApi api;
  private static StoredKeys stored;
  private static CompoundData compound;
  private static final CounterHistory HISTORY = new CounterHistory(CountingClients.COUNTERS);

  @BeforeAll
  static void start() throws IOException {
    cluster =
        ClusterBuilder.in(directory.resolve("data"))
            .up("--processes", "--enable-chaos", "--groups", "3", "--nodes", "4");
    client = SuiteSecurity.client(cluster.file().nodes().getFirst().grpc()).connect();
    balancer = new HttpApi(URI.create("http://" + cluster.balancer()), Duration.ofSeconds(30));
    api = new TopologyApi(balancer);
    stored = new StoredKeys(client, KEYS);
    String redis = Objects.requireNonNull(cluster.file().balancer().redis());
    compound = new CompoundData(client, URI.create("redis://" + redis).getPort());
  }

  @AfterAll
  static void stop() throws IOException {
    try (var _ = cluster;
        var _ = client) {
      // Closes what the set-up has opened, also if it failed halfway.
    }
  }

  @Test
  @Order(1)
  void threeGroupsBecomeFourAndSixAndTwoAndNobodyNotices() throws Exception {
    try (CounterWatchers watchers = new CounterWatchers(client, cluster.balancer(), sums());
        CountingClients clients = clients(false);
        var _ = compound.write()) {
      for (String group : List.of("g4", "g5", "g6")) {
        reshard(clients, "add", group);
      }
      awaitSpaceGivenBack();
      for (String group : List.of("g1", "g5", "g2", "g3")) {
        reshard(clients, "remove", group);
      }
      awaitDone(clients);
      assertThat(api.overview().groups())
          .extracting(Overview.Group::name)
          .containsExactly("g4", "g6", "etcd", "meta");
      finish(clients);
      watchers.awaitSums(sums());
    }
    Awaitility.await("the folders of removed groups are deleted")
        .atMost(PATIENCE)
        .until(() -> Stream.of(1, 2, 3, 5).allMatch(group -> replicaFolders(group).isEmpty()));
  }

  @Test
  @Order(2)
  void aLeaderOfSourceTargetOrMetaDiesAtEachStep() throws Exception {
    try (CounterWatchers watchers = new CounterWatchers(client, cluster.balancer(), sums());
        CountingClients clients = clients(false);
        var _ = compound.write()) {
      for (int step = 0; step < STEPS.size(); step++) {
        for (Victim victim : Victim.values()) {
          if (LONG || victim.ordinal() == step % Victim.values().length) {
            killAt(STEPS.get(step), victim);
            clients.assertNothingFailed();
            watchers.assertNothingFailed();
          }
        }
      }
      api.setWeight("g4", 1, NOW);
      awaitDone(clients);
      finish(clients);
      watchers.awaitSums(sums());
    }
  }

  @Test
  @Order(3)
  void allProcessesDieWhileSlotsAreFrozenAndTheChangeGoesOn() throws Exception {
    try (CountingClients clients = clients(true)) {
      api.addGroup(NewGroup.named("g7"), NOW);
      holdAt("decide");
      cluster.killSupervisorAndAll();
      cluster.up();
      Release.Ran again = cluster.command("groups", "add", "g7", "--no-wait");
      assertThat(again.exitCode()).as(again.output()).isZero();
      awaitDone(clients);
      assertThat(table().owners()).isEqualTo(ring().owners()).contains(7);
      finish(clients);
    }
    compound.check();
    Release.Ran verified = cluster.command("verify");
    assertThat(verified.exitCode()).as(verified.output()).isZero();
  }

  @Test
  @Order(4)
  void aNewNodeRegistersItselfAndTakesOverFromOneThatLeaves() throws Exception {
    try (CountingClients clients = clients(false);
        var _ = compound.write()) {
      cluster.startNew("n5", "--zone", "b");
      Awaitility.await("n5 registers itself")
          .atMost(PATIENCE)
          .until(() -> node("n5").filter(Overview.Node::answers).isPresent());
      String leaving = cluster.awaitLeaderOf("meta");
      Release.Ran removed = cluster.command("nodes", "remove", leaving);
      assertThat(removed.exitCode()).as(removed.output()).isZero();
      assertThat(node(leaving)).isEmpty();
      assertThat(node("n5").orElseThrow().groups()).contains("meta");
      assertThat(api.overview().groups())
          .allSatisfy(group -> assertThat(group.nodes()).hasSize(3).doesNotContain(leaving));
      finish(clients);
    }
  }

  private static Optional<Overview.Node> node(String name) {
    return api.overview().nodes().stream().filter(node -> node.name().equals(name)).findFirst();
  }

  private static CountingClients clients(boolean outage) {
    return new CountingClients(CLIENTS, client, cluster.balancer(), stored, HISTORY, outage);
  }

  /**
   * Adds or removes a group, and asserts that every intermediate slot table assigns each slot to
   * either its old owner or its final owner.
   */
  private static void reshard(CountingClients clients, String verb, String group) throws Exception {
    SlotTable before = table();
    long beganNanos = System.nanoTime();
    long requests = clients.requests();
    Release.Ran ran = cluster.command("groups", verb, group, "--no-wait");
    assertThat(ran.exitCode()).as(ran.output()).isZero();
    SlotTable after = ring();
    Awaitility.await(verb + " " + group)
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(250))
        .until(() -> {
          clients.assertNothingFailed();
          Overview.Progress progress = overview().progress();
          SlotTable now = table();
          assertThat(
                  IntStream.range(0, Slots.COUNT)
                      .filter(slot -> now.groupOf(slot) != before.groupOf(slot))
                      .filter(slot -> now.groupOf(slot) != after.groupOf(slot)))
              .as("slots that moved elsewhere")
              .isEmpty();
          return progress.moves().isEmpty() && now.owners().equals(after.owners());
        });
    System.out.printf(
        "%s Took %d ms, beside %d requests.%n",
        ran.output().lines().findFirst().orElseThrow(),
        (System.nanoTime() - beganNanos) / 1_000_000,
        clients.requests() - requests);
  }

  /**
   * Returns the cluster overview, and fails with the reason if a move is stuck, long before the
   * test would time out.
   */
  private static Overview overview() {
    Overview overview = api.overview();
    assertThat(overview.progress().moves()).allMatch(move -> move.seconds() < STUCK_SECONDS);
    return overview;
  }

  private static SlotTable table() throws IOException {
    return SlotTable.of(
        ClusterLayout.parseFrom(balancer.send("GET", "/v1/layout").orFail("").body()));
  }

  private static SlotTable ring() {
    return Ring.table(
        api.overview().groups().stream()
            .filter(group -> group.kind().equals("kv") && !group.state().equals("draining"))
            .map(group -> new RingGroup(group.id(), group.name(), group.weight()))
            .toList(),
        1);
  }

  private static void awaitDone(CountingClients clients) {
    Awaitility.await("the wanted state")
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(250))
        .until(() -> {
          clients.assertNothingFailed();
          return overview().progress().done();
        });
  }

  /**
   * Waits until g1, which has given away half of its keys, frees their disk space. The bound allows
   * for indexes and sessions.
   */
  private static void awaitSpaceGivenBack() {
    long live = api.overview().groups().getFirst().bytes();
    Awaitility.await("g1 gives its disk space back")
        .atMost(PATIENCE)
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() ->
            assertThat(replicaFolders(1))
                .hasSize(3)
                .allSatisfy(
                    folder -> assertThat(tableBytes(folder)).isLessThan(live * 8 / 5 + (8 << 20))));
    System.out.printf(
        "g1 has %d bytes of keys and values, and %d on disk.%n",
        live, tableBytes(replicaFolders(1).getFirst()));
  }

  private static List<Path> replicaFolders(int group) {
    return cluster.file().nodes().stream()
        .map(node -> cluster.directory().resolve(node.name()).resolve("groups/g" + group))
        .filter(Files::exists)
        .toList();
  }

  private static long tableBytes(Path folder) {
    try (Stream<Path> files = Files.walk(folder)) {
      return files
          .filter(file -> file.toString().endsWith(".sst"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A paused move: the node that runs its driver, and its source and target groups. */
  private record Held(String driver, String source, String target) {}

  private static Held holdAt(String step) {
    return Awaitility.await("a move at the step " + step)
        .atMost(PATIENCE)
        .until(
            () -> {
              String driver = cluster.awaitLeaderOf("meta");
              int group = chaos(driver, "hold-move?step=" + step).path("heldGroup").asInt(0);
              Overview overview = overview();
              if (overview.progress().done()) {
                int weight = overview.groups().getFirst().weight();
                api.setWeight(overview.groups().getFirst().name(), weight == 1 ? 2 : 1, NOW);
              }
              String name = "g" + group;
              return overview.progress().moves().stream()
                  .filter(move -> move.source().equals(name) || move.target().equals(name))
                  .map(move -> new Held(driver, move.source(), move.target()))
                  .findFirst();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  private static void killAt(String step, Victim victim) throws Exception {
    Held held = holdAt(step);
    String node =
        switch (victim) {
          case SOURCE -> cluster.awaitLeaderOf(held.source());
          case TARGET -> cluster.awaitLeaderOf(held.target());
          case META -> held.driver();
        };
    cluster.kill(node);
    for (ProcessFile.NodeEntry other : cluster.file().nodes()) {
      if (!other.name().equals(node)) {
        chaos(other.name(), "heal");
      }
    }
    System.out.printf("Killed %s, the leader of %s, at the step %s.%n", node, victim, step);
    new LocalCluster(cluster.directory()).perform(LocalNodes.Action.RESTART, node);
    cluster.awaitCaughtUp();
  }

  private static JsonNode chaos(String node, String what) throws IOException {
    ProcessFile.NodeEntry entry =
        cluster.file().nodes().stream()
            .filter(it -> it.name().equals(node))
            .findFirst()
            .orElseThrow();
    try (PlainHttp http = new PlainHttp(entry.http())) {
      Map<String, String> json = Map.of("Content-Type", "application/json");
      PlainHttp.Answer answer = http.send("POST", "/chaos/" + what, json, new byte[0], 30_000);
      assertThat(answer.status()).as(answer.body()).isEqualTo(200);
      return Json.MAPPER.readTree(answer.body());
    }
  }

  private static long[] sums() {
    return IntStream.range(0, CountingClients.COUNTERS).mapToLong(HISTORY::sent).toArray();
  }

  /** Stops the clients and verifies all counters and keys. */
  private static void finish(CountingClients clients) throws InterruptedException {
    clients.finish();
    long[] found = new long[CountingClients.COUNTERS];
    client
        .scan(Request.scan(CounterWatchers.PREFIX).withValues())
        .forEach(key ->
            found[Integer.parseInt(key.text().substring(CounterWatchers.PREFIX.length()))] =
                Long.parseLong(new String(key.value().orElseThrow(), StandardCharsets.UTF_8)));
    assertThat(found).as("the sums").isEqualTo(sums());
    IntStream.range(0, stored.blocks()).forEach(block -> stored.check(client, block));
    System.out.printf(
        "%d requests, none failed; all %d keys are there.%n", clients.requests(), KEYS);
  }
}
