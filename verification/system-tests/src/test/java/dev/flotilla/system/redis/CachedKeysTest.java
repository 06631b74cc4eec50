package dev.flotilla.system.redis;

import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests behaviour that the read cache must preserve, at both Redis ports and over HTTP, with four
 * event loops.
 */
@Tag("slow")
final class CachedKeysTest {
  private static final int LOOPS = 4;
  private static final int STALE_PORT = FreePorts.base();
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static String root;

  @BeforeAll
  static void start() throws Exception {
    ClusterConfig config =
        ClusterBuilder.in(temp)
            .nodes(1)
            .group("g1", "n1")
            .redisPort()
            .balancer("redis-stale: '127.0.0.1:" + STALE_PORT + "'", "event-loops: " + LOOPS)
            .write();
    Files.createDirectories(config.logDirectory());
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
    root = token(run("access", "enable", "-o", "json"));
    Files.writeString(temp.resolve("root.token"), root);
    await().until(() -> get("/api/status", "nobody").statusCode() == 401);
  }

  @AfterAll
  static void stop() {
    HTTP.shutdownNow();
    if (cluster != null) {
      cluster.close();
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }

  private static String run(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--cluster", temp.resolve("cluster.yaml").toString()));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(() -> run.out() + run.err()).isZero();
    return run.out();
  }

  private static String access(String... arguments) {
    List<String> all = new ArrayList<>(List.of("access"));
    all.addAll(List.of(arguments));
    all.add("--token-file=" + temp.resolve("root.token"));
    return run(all.toArray(String[]::new));
  }

  private static String token(String json) {
    return Json.MAPPER.readTree(json).path("token").asString();
  }

  private static HttpResponse<String> get(String path, String token) throws Exception {
    URI uri = URI.create("http://" + cluster.config().balancer().advertise() + path);
    return HTTP.send(
        HttpRequest.newBuilder(uri).header("Authorization", "Bearer " + token).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static int port() {
    return cluster.config().balancer().redis().listen().port();
  }

  private static RespSocket connect(int port, String token) throws IOException {
    RespSocket socket = new RespSocket(new Socket(), port);
    await().until(() -> socket.call("AUTH " + token), "+OK"::equals);
    return socket;
  }

  /**
   * Repeats the read until it returns {@code value} and increments the cache metric for {@code
   * result}.
   */
  private static void awaitCached(String result, Callable<String> read, String value)
      throws Exception {
    Callable<Long> count = () -> RedisCluster.cachedKeys(get("/metrics", root).body(), result);
    await()
        .until(() -> {
          long before = count.call();
          List<String> twice = List.of(read.call(), read.call());
          return twice.stream().allMatch(value::equals) && count.call() > before;
        });
  }

  @Test
  void aRevokedRightOrTokenEndsTheReadsOfCachedKeys() throws Exception {
    access("grant", "shop", "--read", "redis/0/shop:");
    String token = token(access("add-user", "ann", "--role", "shop", "-o", "json"));
    try (RespSocket owner = connect(port(), root);
        RespSocket exact = connect(port(), token);
        RespSocket stale = connect(STALE_PORT, token)) {
      assertThat(owner.call("SET shop:lamp 7")).isEqualTo("+OK");
      Callable<String> overHttp = () -> "" + get("/v1/kv/redis/0/shop:lamp", token).statusCode();
      Callable<Void> awaitAllCached =
          () -> {
            awaitCached("hit", overHttp, "200");
            awaitCached("hit", () -> exact.call("GET shop:lamp"), "$1 7");
            awaitCached("stale", () -> stale.call("GET shop:lamp"), "$1 7");
            return null;
          };

      awaitAllCached.call();
      access("revoke-role", "ann", "shop");
      await().until(() -> isDenied(token, 403));
      assertThat(List.of(stale.call("GET shop:lamp"), exact.call("MGET shop:lamp")))
          .allMatch(reply -> reply.startsWith("-NOPERM"));
      assertThat(overHttp.call()).isEqualTo("403");

      access("grant-role", "ann", "shop");
      awaitAllCached.call();
      access("add-token", "ann");
      access("end-old-tokens", "ann");
      await().until(() -> isDenied(token, 401));
      assertThat(List.of(stale.call("GET shop:lamp"), exact.call("GET shop:lamp")))
          .allMatch(reply -> reply.startsWith("-NOAUTH"));
      assertThat(overHttp.call()).isEqualTo("401");
    }
  }

  /**
   * Returns whether the balancer has seen a revocation. Checks with a key listing, which bypasses
   * the cache.
   */
  private static boolean isDenied(String token, int status) throws Exception {
    return get("/v1/kv?prefix=redis/0/shop:", token).statusCode() == status;
  }

  @Test
  void aKeyThatOnlyTheCacheServesMakesItsSlotHot() throws Exception {
    int slot = Slots.of(ByteString.copyFromUtf8("redis/0/popular"));
    try (RespSocket stale = connect(STALE_PORT, root)) {
      await()
          .until(() -> {
            stale.write(command("GET", "popular").repeat(100));
            for (int i = 0; i < 100; i++) {
              assertThat(stale.read()).isEqualTo("$-1");
            }
            String status = get("/api/status", root).body();
            return Json.MAPPER.readTree(status).at("/hotSlots/0/slot").asInt(-1) == slot;
          });
    }
  }

  @Test
  void theNodesDoNotTakeTheCachesForClients() throws Exception {
    try (RespSocket exact = connect(port(), root)) {
      assertThat(exact.call("SET counted 7")).isEqualTo("+OK");
      awaitCached("hit", () -> exact.call("GET counted"), "$1 7");
    }

    URI node = URI.create("http://" + cluster.config().nodes().getFirst().http().advertise());
    HttpRequest metrics = HttpRequest.newBuilder(node.resolve("/metrics")).build();
    assertThat(HTTP.send(metrics, HttpResponse.BodyHandlers.ofString()).body().lines())
        .filteredOn(line -> line.startsWith("flotilla_node_direct_requests_total"))
        .singleElement()
        .satisfies(line -> assertThat(line).matches(".* 0(\\.0)?"));
  }

  @Test
  void theStatusAndInfoShowTheBound() throws Exception {
    try (RespSocket exact = connect(port(), root);
        RespSocket stale = connect(STALE_PORT, root)) {
      assertThat(stale.call("INFO server"))
          .contains("flotilla_stale_reads_ms:100", "flotilla_event_loops:" + LOOPS);
      assertThat(exact.call("INFO server")).contains("flotilla_stale_reads_ms:0");
    }
    assertThat(get("/api/status", root).body()).contains("\"staleReadsMillis\":100");
    assertThat(run("status")).contains("balancer.redis-stale may be 100 ms old");
  }

  @Test
  void messagesAndElementsReachTheConnectionsOfAllLoops() throws Exception {
    List<RespSocket> all = new ArrayList<>();
    try {
      for (int i = 0; i < 2 * LOOPS; i++) {
        all.add(connect(port(), root));
      }
      List<RespSocket> listeners = all.subList(0, LOOPS);
      List<RespSocket> senders = all.subList(LOOPS, 2 * LOOPS);
      int each = 50;
      for (RespSocket listener : listeners) {
        assertThat(listener.call("SUBSCRIBE news")).endsWith(":1");
      }
      for (int i = 0; i < LOOPS * each; i++) {
        senders.get(i % LOOPS).write(command("PUBLISH", "news", "m" + i));
      }
      List<String> first = read(listeners.getFirst(), LOOPS * each);
      assertThat(first).doesNotHaveDuplicates();
      for (RespSocket listener : listeners.subList(1, LOOPS)) {
        assertThat(read(listener, LOOPS * each)).isEqualTo(first);
      }

      for (RespSocket listener : listeners) {
        assertThat(listener.call("UNSUBSCRIBE")).endsWith(":0");
        listener.write(command("BLPOP", "jobs", "0").repeat(each));
      }
      for (int i = 0; i < LOOPS * each; i++) {
        senders.get(i % LOOPS).write(command("RPUSH", "jobs", "j" + i));
      }
      List<String> popped = new ArrayList<>();
      for (RespSocket listener : listeners) {
        popped.addAll(read(listener, each));
      }
      assertThat(popped).doesNotHaveDuplicates().allMatch(reply -> reply.startsWith("*2 $4 jobs"));
    } finally {
      for (RespSocket socket : all) {
        socket.close();
      }
    }
  }

  private static List<String> read(RespSocket socket, int count) throws IOException {
    List<String> replies = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      replies.add(socket.read());
    }
    return replies;
  }
}
