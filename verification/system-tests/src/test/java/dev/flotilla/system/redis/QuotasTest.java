package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests quotas through the operator commands and each kind of client, on two groups in this JVM.
 */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class QuotasTest {
  private static final Path PAGE = Checkout.ROOT.resolve("docs/operate/slow-or-full.md");

  @TempDir private static Path temp;
  private static InJvmCluster cluster;
  private static ClusterConfig config;
  private static Path file;
  private static int port;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    ClusterBuilder builder =
        ClusterBuilder.in(temp).nodes(1).group("g1", "n1").group("g2", "n1").redisPort();
    config = builder.write();
    file = builder.file();
    port = config.balancer().redis().listen().port();
    cluster = ClusterBuilder.inThisJvm(config).awaitReady();
    try (RespSocket probe = connect()) {
      patiently().until(() -> probe.call("SET ready 1"), "+OK"::equals);
    }
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static ConditionFactory patiently() {
    return await().atMost(RedisCluster.PATIENCE);
  }

  private static RespSocket connect() throws IOException {
    return new RespSocket(new Socket(), port);
  }

  /** Runs a command and returns its stdout and stderr. */
  private static String flotilla(int exitCode, String line) {
    CommandRun run = new CommandRun();
    assertThat(run.run((line + " -c " + file).split(" "))).as(run::err).isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private static JsonNode quota(String prefix) {
    return JsonMapper.shared()
        .readTree(flotilla(0, "quota -o json"))
        .path("quotas")
        .valueStream()
        .filter(quota -> quota.path("prefix").asString().equals(prefix))
        .findFirst()
        .orElseThrow();
  }

  private static HttpResponse<String> http(String method, String path) throws Exception {
    URI uri = URI.create("http://" + config.balancer().advertise() + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody()).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void aFullQueueRefusesNewJobsAndStillDrains() {
    flotilla(0, "quota set redis/0/bull: --bytes 200KiB");
    try {
      assertThat(HostTools.run(RedisLibraries.node("full-queue.cjs", port)).lines())
          .containsExactly("refused", "drained", "accepted");
      patiently().until(() -> quota("redis/0/bull:").path("refusedWrites").asLong() > 200);
    } finally {
      flotilla(0, "quota remove redis/0/bull:");
    }
  }

  @Test
  void aClientThatGoesStraightToTheNodesIsRefusedLikeHttp() throws Exception {
    try (FlotillaClient direct = FlotillaClient.connect(config.grpcAddresses().get(1))) {
      direct.put("acme/job", "x".repeat(100));
      direct.put("acme/other", "x".repeat(100));
      flotilla(0, "quota set acme/ --bytes 100");
      // Each group learns independently that the quota is full, so wait for this key's group.
      patiently()
          .until(() -> {
            direct.delete("acme/new");
            return direct.submit(Request.put("acme/new", "x")).join() instanceof Outcome.NotApplied;
          });

      assertThatThrownBy(() -> direct.put("acme/new", "x"))
          .isInstanceOfSatisfying(
              NotAppliedException.class,
              e -> assertThat(e.code()).isEqualTo(Outcome.Code.QUOTA_EXCEEDED))
          .hasMessageContaining("the quota on 'acme/' is full");
      HttpResponse<String> refusal = http("PUT", "/v1/kv/acme%2Fnew");
      assertThat(refusal.statusCode()).isEqualTo(507);
      assertThat(refusal.body()).contains("QUOTA_EXCEEDED", "not_applied");
      assertThatThrownBy(() ->
              direct.execute(Request.txn(Request.put("free", "x"), Request.put("acme/new", "x"))))
          .hasMessageContaining("operation 1");
      direct.execute(Request.txn(Request.delete("acme/job"), Request.put("acme/done", "x")));

      assertThat(flotilla(0, "status")).contains("Quotas: ", "the quota on 'acme/': it is full");
      patiently()
          .untilAsserted(() ->
              assertThat(http("GET", "/metrics").body())
                  .contains(
                      "flotilla_quota_full{quota=\"acme/\"} 1.0",
                      "flotilla_quota_refused_writes_total{quota=\"acme/\"}"));

      flotilla(0, "quota remove acme/");
      patiently().ignoreExceptions().untilAsserted(() -> direct.put("acme/new", "x"));
    }
  }

  @Test
  void aCacheAsksBeforeItEvictsAndInfoTellsOfIt() throws Exception {
    try (RespSocket redis = connect()) {
      redis.call("SELECT 2");
      for (int i = 0; i < 100; i++) {
        redis.call("SET page:" + i + " " + "x".repeat(1_000));
      }
      String set = "quota set redis/2/ --bytes 50KiB --evict";
      assertThat(flotilla(1, set)).contains("have 99 KiB", "delete about 54 KiB", "--yes");
      assertThat(redis.call("INFO memory")).contains("maxmemory_policy:noeviction");

      flotilla(0, set + " --yes");

      patiently().until(() -> !redis.call("INFO stats").contains("evicted_keys:0"));
      patiently().until(() -> Integer.parseInt(redis.call("DBSIZE").substring(1)) <= 50);
      assertThat(redis.call("INFO memory")).contains("maxmemory_policy:allkeys-lru");
      assertThat(redis.call("CONFIG GET maxmemory-policy")).contains("allkeys-lru");
      assertThat(redis.call("CONFIG SET maxmemory-policy allkeys-lru")).isEqualTo("+OK");
      assertThat(redis.call("CONFIG SET maxmemory-policy noeviction"))
          .contains("fixed at 'allkeys-lru'");
      assertThat(redis.call("CLIENT NO-TOUCH ON")).startsWith("-ERR a quota evicts");
      redis.call("SELECT 0");
      assertThat(redis.call("INFO memory")).contains("maxmemory_policy:noeviction");
    }
  }

  @Test
  void aSubscriberAndATrackingClientHearOfAnEviction() throws IOException {
    try (RespSocket reader = connect();
        RespSocket subscriber = connect()) {
      reader.call("HELLO 3");
      reader.call("SELECT 3");
      assertThat(reader.call("CONFIG SET notify-keyspace-events Kge")).isEqualTo("+OK");
      reader.call("SET page " + "x".repeat(2_000));
      reader.call("CLIENT TRACKING ON");
      assertThat(reader.call("STRLEN page")).isEqualTo(":2000");
      subscriber.call("SUBSCRIBE __keyspace@3__:page");

      flotilla(0, "quota set redis/3/ --bytes 1KiB --evict --yes");

      assertThat(subscriber.read()).endsWith("__keyspace@3__:page $7 evicted");

      assertThat(reader.read()).isEqualTo(">2 $10 invalidate *1 $4 page");
    } finally {
      flotilla(0, "quota remove redis/3/");
      try (RespSocket operator = connect()) {
        operator.call("CONFIG SET notify-keyspace-events ");
      }
    }
  }

  @Test
  void theRecipeForACacheBesideAQueuePrintsWhatThePageShows() throws IOException {
    String page = Files.readString(PAGE).replace("port: 6379", "port: " + port);
    String recipe = page.substring(page.indexOf("### A cache beside a queue"));
    Matcher blocks =
        Pattern.compile("(?s)```sh\\n(.*?)```.*?```js\\n(.*?)```.*?```text\\n(.*?)```")
            .matcher(recipe);
    assertThat(blocks.find()).isTrue();
    blocks.group(1).lines().forEach(line -> flotilla(0, line.substring("flotilla ".length())));
    Path program = Files.writeString(temp.resolve("shop.cjs"), blocks.group(2));
    try (RespSocket redis = connect()) {
      redis.call("SELECT 1");
      patiently().until(() -> redis.call("INFO memory").contains("allkeys-lru"));
    }

    assertThat(HostTools.run(RedisLibraries.node(program.toString())).strip())
        .isEqualTo(blocks.group(3).strip());
    flotilla(0, "quota remove redis/0/bull:");
  }

  @Test
  void atThreeTimesItsQuotaAQueueDrainsButAnIncidentalRemovalIsRefused() throws IOException {
    try (RespSocket redis = connect()) {
      redis.call("SELECT 4");
      redis.call("SET ballast " + "x".repeat(300 << 10));
      HostTools.run(RedisLibraries.node("overfull-queue.cjs", port, "fill"));
      flotilla(0, "quota set redis/4/ --bytes 100KiB");
      redis.call("SELECT 5");
      AtomicInteger next = new AtomicInteger();
      patiently()
          .until(() -> {
            redis.call("SET upload:" + next.incrementAndGet() + " data");
            return redis.call("MOVE upload:" + next.get() + " 4").startsWith("-OOM");
          });

      assertThat(HostTools.run(RedisLibraries.node("overfull-queue.cjs", port, "drain")).strip())
          .isEqualTo("completed 50, failed 10");
    } finally {
      flotilla(0, "quota remove redis/4/");
    }
  }

  @Test
  void aVolatileCacheKeepsItsKeysWithoutATtl() throws IOException {
    try (RespSocket redis = connect()) {
      redis.call("SELECT 6");
      redis.call("SADD tag page");
      for (int i = 0; i < 100; i++) {
        redis.call("SETEX page:" + i + " 600 " + "x".repeat(1_000));
      }
      String set = "quota set redis/6/ --bytes 10KiB --evict-volatile";
      assertThat(flotilla(1, set)).contains("delete up to 90 KiB");
      flotilla(0, set + " --yes");

      patiently().until(() -> Integer.parseInt(redis.call("DBSIZE").substring(1)) <= 11);
      assertThat(redis.call("SCARD tag")).isEqualTo(":1");
      assertThat(redis.call("INFO memory")).contains("maxmemory_policy:volatile-lru");
      assertThat(flotilla(0, "quota")).contains("evicts-volatile");
      flotilla(0, "quota remove redis/6/");
    }
  }
}
