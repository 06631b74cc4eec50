package dev.flotilla.system.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.engine.RocksDbEngine;
import dev.flotilla.kv.engine.RocksDbLibrary;
import dev.flotilla.kv.engine.RocksDbResources;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.LayoutFile;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * The data of every release opens whole: keys, values, revisions and expiry, and from format 5 on
 * typed keys and the locks of transactions. The cluster serves at the minimum level by itself, and
 * can then be finalized and grow.
 *
 * <p>The script {@code record-unfinished} describes the recordings that end in the middle of a
 * change.
 *
 * <p>The recordings {@code format-8-early} come from a build between 0.6.0 and 0.7.0, which had
 * neither overflow pages nor the atomic flush.
 */
final class StoredDataTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String ABORTS = "flotilla_txn_resolver_aborts_total";

  private static final Overrides MEMBERS_STAY =
      Overrides.of(List.of("placement.paused=true"), Map.of());

  @TempDir Path temp;
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  private String balancer = "";

  @Test
  @Tag("slow")
  void format1OpensAfterAKill() throws Exception {
    opensWhole("format-1-killed");
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "format-1-stopped",
        "format-2-killed",
        "format-2-stopped",
        "format-3-killed",
        "format-3-stopped",
        "format-4-killed",
        "format-4-stopped",
        "format-2-unfinalized",
        "format-2-interrupted",
        "format-3-frozen"
      })
  void opensWhole(String name) throws Exception {
    open(name, false);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "format-5-killed",
        "format-5-stopped",
        "format-6-killed",
        "format-6-stopped",
        "format-7-killed",
        "format-7-stopped",
        "format-8-early-killed",
        "format-8-early-stopped",
        "format-8-killed",
        "format-8-stopped",
        "format-7-interrupted",
        "format-7-unfinalized",
        "format-7-committed"
      })
  void opensWithItsTypedKeysAndEndsItsTransactions(String name) throws Exception {
    open(name, true);
  }

  /** Only a clean stop leaves all records in the engine, where they can be read without a node. */
  @Tag("slow")
  @Test
  void format8IsRecordedInTheMiddleOfItsSweeps() throws IOException {
    Path node = RecordedData.unpack("format-8-stopped", temp).resolve("n1");
    UnsweptRecords records = new UnsweptRecords();
    RocksDbLibrary.load(List.of(temp));
    try (RocksDbResources resources = new RocksDbResources()) {
      for (String group : List.of("g1", "g2")) {
        try (KvEngine engine = new RocksDbEngine(node, "groups/" + group + "/state", resources)) {
          records.add(engine);
        }
      }
    }
    records.assertEveryKindIsStored();
  }

  private void open(String name, boolean hasTypesAndLocks) throws Exception {
    DataDirectory directory = new DataDirectory(RecordedData.unpack(name, temp));
    int port = FreePorts.base();
    ClusterConfig stored = directory.prepare(new LocalLayout(port, 2, 3, 3), MEMBERS_STAY);
    ClusterConfig.Endpoint redis = LocalLayout.defaultRedisEndpoint(port).orElseThrow();
    ClusterConfig config = stored.with(stored.balancer().withRedis(redis));
    RecordedRedisKeys typed = new RecordedRedisKeys(temp, redis.listen().port());
    boolean hasPagedValues = name.matches("format-8-(killed|stopped)");
    balancer = "http://" + config.balancer().advertise();
    try (InJvmCluster cluster = ClusterBuilder.inThisJvm(config)) {
      cluster.awaitReady();
      awaitMinimumLevel(config);
      if (hasTypesAndLocks) {
        if (name.matches(
            ".*-(killed|stopped)")) { // In the others, the recorded release has ended them.
          awaitAnAbort(config);
        }
        typed.assertSameReplies();
      }
      if (hasPagedValues) {
        typed.assertPagedValues();
      }
      JsonNode keys = Json.MAPPER.readTree(temp.resolve("keys.json")).path("keys");
      List<String> values = Files.readAllLines(temp.resolve("values.txt"));
      assertSameKeys(keys, values);
      String data = directory.path().toString();
      if (name.matches(".*-(frozen|committed)")) {
        Awaitility.await("the recorded move ends")
            .atMost(PATIENCE)
            .until(
                () -> state(config),
                state ->
                    state.slotMoves().isEmpty()
                        && state.slots().slotCount(3) > 0
                        && state.slots().owners().equals(state.desiredSlots().owners()));
        assertSameKeys(keys, values);
      }
      Awaitility.await("the cluster is finalized")
          .atMost(PATIENCE)
          .untilAsserted(() -> run("upgrade", "finalize", "-c", data));
      assertThat(run("upgrade", "-c", data)).contains("level " + Levels.NEWEST);
      Awaitility.await("every group, meta and etcd too, takes writes")
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(run("health", "-c", balancer)).contains("meta", "etcd"));
      assertThat(run("members", "g1", "-c", data)).contains("n1", "n2", "n4").doesNotContain("n3");
      if (name.startsWith("format-1")) {
        // The file names n3, which has left g1 and may be gone for good.
        assertThat(run("members", "meta", "-c", data)).contains("n4").doesNotContain("n3");
      }
      if (name.matches("format-[678].*")) {
        assertThat(run("quota", "-c", data)).contains("redis/15/");
        Awaitility.await("the quota is recounted")
            .atMost(PATIENCE)
            .until(() -> !run("upgrade", "-c", data).contains("still being counted"));
      }
      run("groups", "add", "added", "-c", data);
      assertSameKeys(keys, values);
      if (hasTypesAndLocks) {
        typed.assertTheyGrow();
      }
      if (hasPagedValues) {
        typed.assertPagedValues();
      }
      assertThat(
              send("POST", "/api/write", "{\"data\":\"4\"}", "Content-Type", "application/json")
                  .body())
          .contains("\"entryId\":4,");

      if (name.startsWith("format-1")) {
        assertTheValueLimitRises(data);
      }

      run("verify", "--timeout", "90s", "-c", data);
    }
  }

  /** The node n2 is a voter of every group. */
  @Tag("slow")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "format-2-killed",
        "format-2-unfinalized",
        "format-2-interrupted",
        "format-3-killed",
        "format-3-frozen",
        "format-4-killed",
        "format-5-killed",
        "format-7-interrupted",
        "format-6-killed",
        "format-7-killed",
        "format-7-unfinalized",
        "format-7-committed",
        "format-8-killed"
      })
  void opensWithOneVoterMissing(String name) throws Exception {
    ClusterConfig config = unpack(name);
    try (SomeNodes _ = new SomeNodes(config, "n1", "n3", "n4")) {
      awaitMinimumLevel(config);
      awaitSameKeys();
      assertThat(send("PUT", "/v1/kv/new", "value").statusCode()).isEqualTo(201);
    }
  }

  /** Without a majority, nobody can raise the level of meta. */
  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"format-3-stopped", "format-7-stopped"})
  void isRecoveredAtItsOldLevel(String name) throws Exception {
    ClusterConfig config = unpack(name);
    try (SomeNodes _ = new SomeNodes(config, "n1", "n4")) {
      for (String group : List.of("meta", "g2")) {
        Awaitility.await(group + " is recovered, once the groups with a majority have leaders")
            .atMost(PATIENCE)
            .untilAsserted(() ->
                run(
                    "recover",
                    group,
                    "--lost",
                    "n2,n3",
                    "--confirm",
                    group,
                    "-c",
                    temp.resolve("data").toString()));
      }
      awaitMinimumLevel(config);
      awaitSameKeys();
    }
  }

  private ClusterConfig unpack(String name) throws IOException, InterruptedException {
    DataDirectory directory = new DataDirectory(RecordedData.unpack(name, temp));
    ClusterConfig config =
        directory.prepare(new LocalLayout(FreePorts.base(), 2, 3, 3), MEMBERS_STAY);
    balancer = "http://" + config.balancer().advertise();
    return config;
  }

  private void awaitSameKeys() throws IOException {
    JsonNode keys = Json.MAPPER.readTree(temp.resolve("keys.json")).path("keys");
    List<String> values = Files.readAllLines(temp.resolve("values.txt"));
    Awaitility.await("the keys are served")
        .atMost(PATIENCE)
        .untilAsserted(() -> assertSameKeys(keys, values));
  }

  private static ClusterState state(ClusterConfig config) {
    return LayoutFile.read(config.node(1).directory()).orElseThrow();
  }

  private static void awaitMinimumLevel(ClusterConfig config) {
    Awaitility.await("meta has the minimum level")
        .atMost(PATIENCE)
        .ignoreException(NoSuchElementException.class)
        .until(() -> state(config).featureLevel() == Levels.MINIMUM);
  }

  private void assertTheValueLimitRises(String data) {
    run("limits", "raise", "-c", data);
    Awaitility.await("a large value is accepted")
        .atMost(PATIENCE)
        .until(() -> send("PUT", "/v1/kv/large", "x".repeat(2 << 20)).statusCode() == 201);
  }

  private void awaitAnAbort(ClusterConfig config) {
    Awaitility.await("a node ends the undecided transaction, which the recording must have")
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          StringBuilder metrics = new StringBuilder();
          for (ClusterConfig.Node node : config.nodes()) {
            URI page = URI.create("http://" + node.http().advertise() + "/metrics");
            metrics.append(
                http.send(
                        HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.ofString())
                    .body());
          }
          assertThat(metrics.toString().lines().filter(line -> line.startsWith(ABORTS)))
              .anyMatch(line -> line.matches(".* [1-9]\\S*"));
        });
  }

  /** Compares the stored keys with the recording. {@code values} has no lines for Redis keys. */
  private void assertSameKeys(JsonNode keys, List<String> values) throws Exception {
    assertThat(values).hasSizeGreaterThan(150);
    Iterator<String> nextValue = values.iterator();
    Map<String, String> expected = new HashMap<>();
    for (JsonNode key : keys) {
      String name = key.path("key").asString();
      expected.put(name, describe(key, RecordedRedisKeys.isOfRedis(name) ? "" : nextValue.next()));
    }
    assertThat(nextValue).isExhausted();
    Map<String, String> found = new HashMap<>();
    for (JsonNode key :
        Json.MAPPER.readTree(send("GET", "/v1/kv?limit=1000", "").body()).path("keys")) {
      String name = key.path("key").asString();
      String value = RecordedRedisKeys.isOfRedis(name) ? "" : send("GET", path(key), "").body();
      found.put(name, describe(key, value));
    }
    expected.keySet().removeIf(RecordedRedisKeys::isWrittenAfterListing);
    found.keySet().removeIf(RecordedRedisKeys::isWrittenAfterListing);
    assertThat(found).isEqualTo(expected);
  }

  private static String describe(JsonNode key, String value) {
    return "%s at revision %s until %s"
        .formatted(value, key.get("revision"), key.get("expires_at_millis"));
  }

  private static String path(JsonNode key) {
    return "/v1/kv/" + URLEncoder.encode(key.path("key").asString(), UTF_8);
  }

  private HttpResponse<String> send(String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(balancer + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    return http.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static String run(String... arguments) {
    CommandRun command = new CommandRun();
    assertThat(command.run(arguments)).as(() -> command.out() + command.err()).isZero();
    return command.out();
  }
}
