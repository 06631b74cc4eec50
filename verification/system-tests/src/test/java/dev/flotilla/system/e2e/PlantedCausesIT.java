package dev.flotilla.system.e2e;

import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.e2e.LoadedCluster.Round;
import dev.flotilla.system.e2e.LoadedCluster.Sender;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;

/**
 * Injects one performance problem at a time into normal load through two balancers. Both the CLI
 * and the dashboard must identify each. A problem local to one balancer is injected at the second
 * and queried at the first.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class PlantedCausesIT {
  private static final String MARKUP = "<img src=x onerror=alert(1)>";

  @TempDir private static Path directory;

  private static ChromeDriver browser;
  private static DashboardWindow window;
  private static LoadedCluster cluster;
  private static final List<Sender> ORDINARY = new ArrayList<>();

  @BeforeAll
  static void open() throws Exception {
    browser = Browser.open();
    window = new DashboardWindow(browser);
    cluster = new LoadedCluster(directory);
    // On a busy machine the normal load is slow too, and must not evict an injected problem from
    // the slow log.
    assertThat(cluster.redis(0).call("CONFIG SET slowlog-max-len 1000")).isEqualTo("+OK");
    Random random = new Random(1);
    for (int balancer = 0; balancer < 2; balancer++) {
      Supplier<String> key = () -> "user:" + random.nextInt(1_000);
      ORDINARY.add(
          cluster.pipelines(balancer, 100, () -> times(20, () -> command("GET", key.get()))));
      ORDINARY.add(
          cluster.pipelines(balancer, 100, () -> times(2, () -> command("SET", key.get(), "v"))));
      HttpApi http = cluster.http(balancer);
      ORDINARY.add(
          new Sender(
              100,
              () -> {
                http.send("GET", "/v1/kv/page" + random.nextInt(1_000));
                return 1;
              }));
    }
    browser.get(cluster.url(0) + "/");
  }

  @AfterAll
  static void close() throws Exception {
    if (browser != null) {
      browser.quit();
    }
    ORDINARY.forEach(Sender::close);
    if (cluster != null) {
      cluster.close();
    }
  }

  @AfterEach
  void noScriptHasFailed() {
    assertThat(window.logErrors()).isEmpty();
  }

  private static List<String> times(int count, Supplier<String> command) {
    return Stream.generate(command).limit(count).toList();
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(500))
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(assertion);
  }

  private static String flotilla(String... words) {
    CommandRun run = new CommandRun();
    int code =
        run.run(
            Stream.concat(Stream.of(words), Stream.of("-c", cluster.url(0)))
                .toArray(String[]::new));
    assertThat(code).as(run.err()).isZero();
    return run.out();
  }

  private static TopReport top() {
    return Json.MAPPER.readValue(flotilla("top", "-o", "json"), TopReport.class);
  }

  private static List<SlowReport.Entry> slowOn(String key) {
    return Json.MAPPER
        .readValue(flotilla("slow", "--limit", "1024", "-o", "json"), SlowReport.class)
        .entries()
        .stream()
        .filter(
            entry -> entry.keys().stream().anyMatch(each -> ("redis/0/" + key).equals(each.key())))
        .toList();
  }

  private static String text(String selector) {
    return String.valueOf(
        browser.executeScript(
            "return document.querySelector(arguments[0])?.textContent", selector));
  }

  private static double number(String selector) {
    return Double.parseDouble("0" + text(selector).replaceAll("[^0-9.]", ""));
  }

  /**
   * Asserts that both the CLI and the dashboard give this explanation for a slow operation on the
   * key.
   */
  private static void assertSlow(String key, String protocol, String cause, String explanation) {
    eventually(() ->
        assertThat(slowOn(key))
            .anyMatch(entry -> entry.protocol().equals(protocol) && entry.cause().equals(cause)));
    assertThat(flotilla("slow", "--limit", "1024")).contains(key, explanation);
    window.open("slow");
    String only = "#slow-causes button:has([data-part=" + cause + "])";
    eventually(() -> assertThat(window.rows(only)).hasSize(1));
    if (window.rows(only + "[aria-pressed=true]").isEmpty()) {
      window.click(only);
    }
    eventually(() ->
        assertThat(window.rows("#slow-entries [data-cause=" + cause + "]"))
            .anyMatch(
                row -> row.contains(protocol) && row.contains(key) && row.contains(explanation)));
  }

  private static void assertStandsOut(String finding) {
    eventually(() -> assertThat(flotilla("top")).contains(finding));
    window.open("load");
    eventually(() -> assertThat(text("#load-findings")).contains(finding));
  }

  @Test
  @Order(1)
  void aHotKeyIsNamedAsTextAndItsRateIsTheClientsCount() throws IOException {
    String key = MARKUP + "\u001b[31m";
    Supplier<List<String>> reads = () -> times(50, () -> command("GET", key));
    try (Sender one = cluster.pipelines(0, 40, reads);
        Sender two = cluster.pipelines(1, 40, reads)) {
      DoubleSupplier hot = () -> one.perSecond() + two.perSecond();
      DoubleSupplier all =
          () -> hot.getAsDouble() + ORDINARY.stream().mapToDouble(Sender::perSecond).sum();
      assertStandsOut("The key redis/0/" + MARKUP + "[31m is hot");

      eventually(() -> {
        TopReport top = top();
        assertThat(top.sources().balancers()).hasSize(2);
        assertThat(top.keysByCalls().getFirst().name().key()).isEqualTo("redis/0/" + key);
        assertThat(top.keysByCalls().getFirst().rates().calls())
            .isCloseTo(hot.getAsDouble(), withinPercentage(5));
        assertThat(top.total().calls()).isCloseTo(all.getAsDouble(), withinPercentage(5));
        assertThat(top.directPerSecond()).as("balancers and nodes are no clients").isZero();
      });
      eventually(() ->
          assertThat(number("#load-keysByCalls strong"))
              .isCloseTo(hot.getAsDouble(), withinPercentage(5)));
      assertThat(flotilla("top")).doesNotContain("\u001b");
      assertThat(text("#load-keysByCalls bdi")).isEqualTo("redis/0/" + MARKUP + "\\u001b[31m");
      assertThat(browser.findElements(By.cssSelector("main img"))).isEmpty();
      assertThat(Accessibility.tooFaint(browser)).isEmpty();
      window.picture("load-hot-key");

      window.open("overview");
      eventually(() ->
          assertThat(number("#figure-rate")).isCloseTo(all.getAsDouble(), withinPercentage(5)));
      String slot = "Slot " + Slots.of(ByteString.copyFromUtf8("redis/0/" + key)) + " is hot";
      eventually(() -> assertThat(text("#hot-slot")).startsWith(slot));
      assertThat(flotilla("status")).contains(slot);
      window.picture("load-overview");
    }
  }

  @Test
  @Order(2)
  void aLargeValueThatIsReadOften() throws IOException {
    assertThat(cluster.redis(1).call("SET catalogue " + "v".repeat(500_000))).isEqualTo("+OK");
    try (Sender _ = cluster.pipelines(1, 100, () -> List.of(command("GET", "catalogue")))) {
      assertStandsOut("The key redis/0/catalogue is large");
      assertThat(top().keysByBytes().getFirst().name().key()).isEqualTo("redis/0/catalogue");
    }
  }

  @Test
  @Order(3)
  void aSlowScript() throws IOException {
    // A plain loop would reach the limit of steps before it is slow.
    String script =
        "local n = 0 for i = 1, 400000 do n = n + #string.format('%.9f', i / 7) end"
            + " return redis.call('SET', KEYS[1], n)";
    String digest = cluster.redis(1).write(command("SCRIPT", "LOAD", script)).read().substring(4);
    try (Sender _ =
        cluster.pipelines(1, 100, () -> List.of(command("EVAL", script, "1", "report")))) {
      assertSlow("report", "redis", "computing", "running its script");
      assertStandsOut("The script " + digest + " is slow");
      assertThat(cluster.redis(0).call("SLOWLOG GET -1"))
          .contains("$4 EVAL $40 " + digest + " $1 1 $6 report");
    }
  }

  @Test
  @Order(4)
  void aKeyThatIsLocked() throws IOException {
    String key = cluster.keyIn("g1", "account");
    HttpApi http = cluster.http(1);
    Round lock =
        () -> {
          cluster.lockInFirstGroup("redis/0/" + key);
          return 1;
        };
    Round put =
        () -> {
          http.send("PUT", HttpApi.keyPath("redis/0/" + key), Map.of(), new byte[] {'1'});
          return 1;
        };
    try (Sender _ = new Sender(500, lock);
        Sender _ = new Sender(100, put);
        Sender _ = cluster.pipelines(1, 100, () -> List.of(command("INCR", key)))) {
      assertSlow(key, "http", "lock", "waiting for a key that others had locked");
      assertSlow(key, "redis", "lock", "waiting for a key that others had locked");
    }
  }

  @Test
  @Order(5)
  void aPrefixThatGrows() throws IOException {
    AtomicInteger next = new AtomicInteger();
    Supplier<String> write =
        () -> command("SET", "debug:" + next.incrementAndGet(), "v".repeat(10_000));
    try (Sender _ = cluster.pipelines(1, 100, () -> times(5, write))) {
      eventually(() ->
          assertThat(flotilla("du", "redis/0/").lines().skip(1).findFirst().orElseThrow())
              .endsWith("debug:"));
      browser.get(cluster.url(0) + "/ui/sizes?prefix=redis/0/");
      eventually(() -> assertThat(text("#sizes-folders tbody td")).isEqualTo("debug:"));
      eventually(() -> assertThat(text("#sizes-growth")).contains("redis/0/debug: grew most"));
      assertThat(text("#sizes-folders [data-label=Growth]")).startsWith("+");
    }
  }

  @Test
  @Order(6)
  void aClientThatGoesStraightToTheNodesIsCountedThere() {
    try (FlotillaClient client = FlotillaClient.builder(cluster.url(0)).connect();
        Sender direct =
            new Sender(
                20,
                () -> {
                  var _ = client.get("direct");
                  return 1;
                })) {
      eventually(() -> {
        assertThat(direct.perSecond()).isGreaterThan(10);
        assertThat(top().directPerSecond()).isCloseTo(direct.perSecond(), withinPercentage(5));
      });
    }
  }

  @Test
  @Order(7)
  void aGroupWithoutALeader() throws IOException {
    String key = cluster.keyIn("g2", "order");
    cluster.stop("n2");
    cluster.stop("n3");
    try (Sender _ = cluster.pipelines(1, 100, () -> List.of(command("INCR", key)))) {
      assertSlow(key, "redis", "leader", "waiting for a leader of g2");
      eventually(() -> assertThat(text("#to-slow:not([hidden])")).isEqualTo("Slow operations"));
      assertThat(Accessibility.tooFaint(browser)).isEmpty();
      window.picture("load-slow");
      window.resize(375, 800);
      assertThat(window.tooWide()).isZero();
      assertStandsOut("operations on g2 have failed, and it has no leader");
      assertThat(window.tooWide()).isZero();
    }

    RespSocket other = cluster.redis(1);
    assertThat(other.call("CONFIG GET slowlog-max-len")).endsWith(" 1000");
    flotilla("slow", "set", "--slower-than", "off");
    flotilla("slow", "reset");
    eventually(() -> assertThat(other.call("SLOWLOG LEN")).isEqualTo(":0"));
  }
}
