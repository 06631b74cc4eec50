package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

/**
 * Tests the dashboard in a real browser against a real cluster, for example by killing a leader
 * from the page. Screenshots are saved in {@code target/screenshots}. The tests run in order, like
 * one user session.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private static Path directory;

  private static TestCluster cluster;
  private static ChromeDriver browser;
  private static DashboardWindow window;
  private static Visitors visitors;

  @BeforeAll
  static void open() throws IOException {
    browser = Browser.open();
    window = new DashboardWindow(browser);
    cluster = ClusterBuilder.in(directory).up("--processes", "--enable-chaos");
    browser.get("http://" + cluster.balancer() + "/");
  }

  @AfterAll
  static void close() throws IOException {
    if (visitors != null) {
      visitors.close();
    }
    if (browser != null) {
      browser.quit();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  /** Some reads and writes, so that the charts have something to show. */
  private static final class Visitors implements AutoCloseable {
    private final Thread thread;
    private volatile boolean ends;

    Visitors(HttpApi client) {
      this(i -> {
        client.write("session/" + i % 200, bytes("value " + i));
        client.read("session/" + i % 200);
      });
    }

    Visitors(IntConsumer visit) {
      thread = Thread.ofVirtual().start(() -> run(visit));
    }

    private void run(IntConsumer visit) {
      for (int i = 0; !ends; i++) {
        try {
          visit.accept(i);
        } catch (RuntimeException e) {
          // Expected: the tests deliberately leave groups without a leader.
        }
      }
    }

    @Override
    public void close() {
      ends = true;
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static HttpApi client() {
    return new HttpApi(URI.create("http://" + cluster.balancer()), Duration.ofSeconds(5));
  }

  private static By test(String id) {
    return By.cssSelector("[data-testid=" + id + "]");
  }

  private static WebElement find(String id) {
    return browser.findElement(test(id));
  }

  private static WebElement card(String group) {
    return browser.findElement(
        By.cssSelector("[data-testid=group-card][data-group=" + group + "]"));
  }

  private static WebElement row(String node) {
    return browser.findElement(By.cssSelector("[data-testid=member-row][data-node=" + node + "]"));
  }

  private static void await(java.util.function.BooleanSupplier condition) {
    new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(50))
        .ignoring(StaleElementReferenceException.class)
        .until(driver -> condition.getAsBoolean());
  }

  /**
   * Returns whether the page shows a healthy cluster, ignoring warnings about the test machine's
   * slow disks.
   */
  private static boolean isWell() {
    return find("verdict").getText().startsWith("Every group takes writes")
        && !find("findings").getText().contains("start n");
  }

  /** Shows the members of all groups. */
  private static void openGroups() {
    window.open("groups");
    await(() -> {
      click(find("groups-expand"));
      return find("groups-expand").getText().equals("Collapse all");
    });
  }

  private static String attribute(WebElement element, String name) {
    String value = element.getDomAttribute(name);
    return value == null ? "" : value;
  }

  /**
   * Clicks through JavaScript. A mouse click could miss, because a new finding shifts everything
   * below it.
   */
  private static void click(WebElement control) {
    browser.executeScript("arguments[0].click()", control);
  }

  private static void press(String node, String fault) {
    click(row(node).findElement(test("chaos-" + fault)));
    await(() -> find("confirm-ok").isDisplayed());
    find("confirm-ok").click();
  }

  @Test
  @Order(1)
  void aHealthyClusterLooksHealthy() throws IOException {
    visitors = new Visitors(client());
    HttpApi reader = client();
    List<Visitors> crowd =
        Stream.generate(() -> new Visitors(_ -> reader.read("popular"))).limit(4).toList();
    await(() -> attribute(find("connection"), "data-state").equals("live"));
    await(DashboardIT::isWell);
    window.open("groups");
    assertThat(browser.findElements(test("group-card")))
        .extracting(card -> attribute(card, "data-group"))
        .containsExactly("g1", "g2", "g3", "etcd", "meta");
    await(() -> browser.findElements(By.cssSelector("[data-open=true]")).isEmpty());
    window.picture("1-healthy-collapsed");
    click(find("groups-expand"));
    assertThat(browser.findElements(test("member-row"))).as("three for each group").hasSize(15);
    await(() -> !browser.findElements(By.cssSelector("[data-kind=leader]")).isEmpty());
    window.picture("1-healthy-expanded");
    window.open("overview");
    await(() -> browser.findElements(By.cssSelector("#chart-rate canvas")).size() == 1);
    // A few points are enough to show that the charts render.
    await(() -> chartPoints() >= 6);
    try {
      String hot = "Slot " + Slots.of(bytes("popular")) + " is hot";
      await(() -> find("hot-slot").getText().startsWith(hot));
      assertThat(client().send("GET", "/api/status").document().path("hotSlots")).hasSize(1);
    } finally {
      crowd.forEach(Visitors::close);
    }
    assertThat(browser.findElements(test("node-row"))).hasSize(9);
    assertThat(find("backup").getText()).isEqualTo("none");
    assertThat(window.logErrors()).isEmpty();
    for (String theme : List.of("dark", "light")) {
      window.chooseTheme(theme);
      for (String page : List.of("groups", "overview")) {
        window.open(page);
        assertThat(Accessibility.tooFaint(browser)).as("contrast, " + theme).isEmpty();
      }
      window.picture("1-healthy-" + theme);
    }
  }

  @Test
  @Order(1)
  void theRequestRateCountsEveryOperationOfCallers() {
    Object total =
        browser.executeScript(
            """
            const load = { reads: 1, writes: 2, direct: 28, failed: 1 };
            const balancer = { rates: { get: 64, probe: 128 } };
            return import('/ui/state.js').then(({ normalise, totalRate }) =>
              totalRate(normalise({ load, balancer }).load.rates));
            """);
    assertThat(total).isEqualTo(31L);
  }

  private static long chartPoints() {
    return Long.parseLong("0" + attribute(find("chart-rate"), "data-points"));
  }

  @Test
  @Order(2)
  void aKeyIsFoundInItsGroup() {
    window.open("groups");
    WebElement input = find("locate-input");
    input.sendKeys("greeting");
    await(() -> !attribute(find("locate-result"), "data-group").isEmpty());
    assertThat(find("locate-result").getText())
        .contains(attribute(find("locate-result"), "data-group"));
  }

  @Test
  @Order(3)
  void aKeyIsWrittenReadAndNotOverwrittenBlindly() {
    window.open("keys");
    find("key-input").sendKeys("greeting");
    find("key-value").sendKeys("hello");
    click(find("key-save"));
    await(() -> find("key-revision").getText().matches("[0-9]+"));
    assertThat(new String(client().read("greeting").body(), StandardCharsets.UTF_8))
        .isEqualTo("hello");
    client().write("greeting", bytes("changed elsewhere"));
    find("key-value").clear();
    find("key-value").sendKeys("mine");
    click(find("key-save"));
    await(() -> find("key-conflict").isDisplayed());
    assertThat(new String(client().read("greeting").body(), StandardCharsets.UTF_8))
        .isEqualTo("changed elsewhere");
    click(find("key-load-new"));
    await(() -> find("key-value").getDomProperty("value").contains("changed elsewhere"));

    find("key-ttl").sendKeys("1M");
    click(find("key-save"));
    await(() -> find("key-result").getText().contains("M may mean months"));
    find("key-ttl").clear();
    find("key-ttl").sendKeys("1h 30min");
    click(find("key-save"));
    await(() -> find("key-expiry").getText().startsWith("in "));
  }

  @Test
  @Order(4)
  void aRedisCollectionShowsItsTypeAndCannotBeEdited(@TempDir Path folder) throws IOException {
    String line = "{'key':'redis/0/h','type':'hash','elements':{'f':'v'},'ttl':'1h'}";
    Path file = Files.writeString(folder.resolve("hash"), line.replace('\'', '"'));
    assertThat(
            new CommandRun().run("import", file.toString(), "-c", "http://" + cluster.balancer()))
        .isZero();
    window.open("keys");
    find("key-input").clear();
    find("key-input").sendKeys("redis/0/h");
    click(find("key-load"));

    await(() -> browser.findElement(By.id("key-type")).getText().equals("hash"));
    assertThat(find("key-expiry").getText()).startsWith("in ");
    assertThat(find("key-save").getDomAttribute("aria-disabled")).isEqualTo("true");
  }

  @Test
  @Order(3)
  void etcdsKeysUsersAndTheApiAreListed() throws IOException {
    DashboardPages pages = new DashboardPages(browser, "http://" + cluster.balancer());
    pages.checkKeyspace();
    pages.checkApi();
    pages.checkRangeOfCharts();
  }

  @Test
  @Order(4)
  void everyControlHasANameAndTheKeyboardReachesIt() {
    openGroups();
    for (String page : DashboardWindow.PAGES) {
      window.open(page);
      // A live page may remove a control while the names are read. The next pass reads only the
      // missing names, because reading all of them can take longer than the page stays unchanged.
      Map<WebElement, String> names = new HashMap<>();
      List<String> nameless =
          new WebDriverWait(browser, TIMEOUT)
              .ignoring(StaleElementReferenceException.class)
              .withMessage(page)
              .until(_ -> Accessibility.withoutName(browser, names));
      assertThat(nameless).as(page).isEmpty();
      assertThat(Accessibility.notForKeyboards(browser)).as(page).isEmpty();
    }
    assertThat(browser.findElement(By.tagName("html")).getDomAttribute("lang")).isEqualTo("en");
    assertThat(browser.findElements(By.cssSelector("main"))).hasSize(1);
    WebElement body = browser.findElement(By.tagName("body"));
    browser.executeScript("document.activeElement.blur(); window.scrollTo(0, 0)");
    body.sendKeys("?");
    await(() -> browser.findElement(test("help-dialog")).isDisplayed());
    browser.switchTo().activeElement().sendKeys(Keys.ESCAPE);
    await(() -> !browser.findElement(test("help-dialog")).isDisplayed());
  }

  @Test
  @Order(5)
  void aKilledLeaderIsFollowedByANewOneOnThePage() throws IOException {
    openGroups();
    String old = attribute(card("g1"), "data-leader");
    assertThat(old).isNotEmpty();
    press(old, "kill");
    await(() -> attribute(row(old), "data-role").equals("UNREACHABLE"));
    window.picture("2-election");
    await(() -> {
      String now = attribute(card("g1"), "data-leader");
      return !now.isEmpty() && !now.equals(old);
    });
    String now = attribute(card("g1"), "data-leader");
    assertThat(cluster.awaitLeaderOf("g1")).isEqualTo(now);
    window.open("events");
    await(() -> find("feed").getText().contains(now + " leads g1"));
    assertThat(find("feed").getText()).contains(old);
    window.picture("2-new-leader");
  }

  /** The planner of this cluster is paused, so the repair waits. */
  @Test
  @Order(6)
  void aDeadNodeIsShownWithTheRepairThatWaits() throws IOException {
    await(() -> attribute(find("node-row"), "data-health").equals("suspect"));
    String dead = attribute(find("node-row"), "data-node");
    window.open("overview");
    assertThat(find("nodes-summary").getText()).contains("1 down");
    assertThat(find("nodes-tile").getText()).containsSubsequence(dead, "down");
    window.open("nodes");

    operate("/api/placement", Map.of("dead-after", "2s"));
    await(() -> attribute(find("node-row"), "data-health").equals("dead"));
    await(() -> browser.findElement(By.id("steps")).getText().contains(dead + " is dead"));
    assertThat(find("step").getText()).startsWith("waiting").contains("placement is paused");

    operate("/api/nodes/" + dead + "/pause", Map.of());
    await(() -> find("node-row").getText().contains("dead, paused"));
    assertThat(Accessibility.tooFaint(browser)).as("contrast of nodes and steps").isEmpty();
    window.picture("2-dead-node");
    operate("/api/nodes/" + dead + "/resume", Map.of());
    operate("/api/placement", Map.of("dead-after", "10m"));
  }

  private static void operate(String path, Map<String, String> body) {
    HttpApi.Response response =
        new HttpApi(URI.create("http://" + cluster.balancer()), TIMEOUT).post(path, body);
    assertThat(response.status()).as(response.detail()).isEqualTo(200);
  }

  @Test
  @Order(2)
  void theAgeOfTheNewestBackupIsShown(@TempDir Path target) {
    command("backup", "create", target.toString(), "--no-encryption");

    window.open("overview");
    await(() -> find("backup").getText().matches("\\d+ .* old"));
  }

  /**
   * Renders made-up states that this cluster never reaches, and reads the page before the next real
   * update.
   */
  @Test
  @Order(2)
  void aDegradedNodeARunningStepAndALateBackupAreShown() {
    Object shown =
        browser.executeScript(
            """
            const raw = {
              nodes: [{ name: 'a', health: 'healthy' },
                { name: 'b', health: 'degraded', score: 20, reason: 'it loses packets', orders: ['restarting'] }],
              placement: {  moreSteps: 2,
                steps: [{ state: 'running', seconds: 75, action: 'move g1', reason: 'b is full' }] },
              backup: { continuous: true, restorableAgeMillis: 300000, targets: [{ name: 't', late: true }] },
            };
            const files = ['state', 'nodes', 'placement', 'overview'].map((name) => import(`/ui/${name}.js`));
            return Promise.all(files).then(([state, nodes, placement, overview]) => {
              const snapshot = state.normalise(raw);
              nodes.NodesView.prototype.update(snapshot);
              placement.PlacementView.prototype.update(snapshot);
              overview.drawOverview(snapshot);
              return ['node-rows', 'placement-note', 'steps', 'backup']
                .map((id) => document.getElementById(id).textContent).join();
            });
            """);

    assertThat(String.valueOf(shown))
        .startsWith("b")
        .containsSubsequence(
            "degraded, restarting",
            "20",
            "it loses packets",
            "2 more steps",
            "running for 1 min 15 s",
            "move g1",
            "b is full",
            "late: 5 min old");
  }

  @Test
  @Order(7)
  void aGroupWithoutQuorumIsUnmistakable() throws IOException {
    openGroups();
    String leader = attribute(card("g1"), "data-leader");
    press(leader, "kill");
    await(() -> attribute(card("g1"), "data-quorum").equals("false"));
    await(() -> attribute(find("verdict"), "data-level").equals("bad"));
    assertThat(find("verdict").getText()).startsWith("g1 takes no writes: ");
    String advice = "g1: 1 of 3 voters answers; start ";
    await(() -> find("findings").getText().contains(advice));
    assertThat(Accessibility.tooFaint(browser)).as("contrast without quorum").isEmpty();
    // A user who opens the page now sees what happened before.
    browser.navigate().refresh();
    await(() -> chartPoints() > 0 && find("findings").getText().contains(advice));
    window.open("events");
    await(() -> find("feed").getText().contains("g1 takes no writes: 1 of 3 voters answers"));
    window.open("overview");
    window.picture("3-without-quorum-overview");
    window.open("groups");
    await(() -> {
      click(browser.findElement(By.cssSelector("[data-testid=finding] .finding-do > button")));
      return true; // retried if the findings were re-rendered meanwhile
    });
    await(() -> find("runbook-dialog").getText().contains("keys cannot be read or written"));
    window.picture("3-runbook");
    browser.switchTo().activeElement().sendKeys(Keys.ESCAPE);
    await(() -> !find("runbook-dialog").isDisplayed());
    assertThat(attribute(card("g1"), "data-open")).as("opened by its trouble").isEqualTo("true");
    window.picture("3-without-quorum");
    click(find("groups-expand"));
    for (String node : List.of("n1", "n2", "n3")) {
      if (attribute(row(node), "data-role").equals("UNREACHABLE")) {
        press(node, "restart");
      }
    }
    await(() -> attribute(card("g1"), "data-quorum").equals("true"));
    await(() -> !attribute(card("g1"), "data-leader").isEmpty());
  }

  @Test
  @Order(8)
  void aLeaderStepsDownFromThePage() {
    openGroups();
    await(DashboardIT::isWell);
    String old = attribute(card("g2"), "data-leader");
    click(card("g2").findElement(test("step-down")));
    await(() -> find("confirm-ok").isDisplayed());
    find("confirm-ok").click();
    await(() -> {
      String now = attribute(card("g2"), "data-leader");
      return !now.isEmpty() && !now.equals(old);
    });
  }

  @Test
  @Order(9)
  void aRunningNodeIsStartedAgain() throws IOException {
    openGroups();
    await(DashboardIT::isWell);
    String leader = attribute(card("g3"), "data-leader");
    long pid = pid(leader);
    press(leader, "restart");
    await(() -> !attribute(card("g3"), "data-leader").equals(leader));
    await(() -> pid(leader) != pid && pid(leader) != 0);
    await(() -> attribute(row(leader), "data-role").equals("FOLLOWER"));
  }

  @Test
  @Order(9)
  void aRollingRestartIsShownAtItsNode() {
    window.open("overview");
    await(DashboardIT::isWell);
    long pid = pid("n9");

    command("restart", "begin", "n9");
    await(() -> find("nodes-summary").getText().contains("1 restarting"));
    command("restart", "cancel", "n9");
    command("restart", "--rolling", "--nodes", "n9");

    assertThat(pid("n9")).isNotEqualTo(pid);
    await(() -> !find("nodes-summary").getText().contains("restarting"));
  }

  private static void command(String... arguments) {
    String[] all =
        Stream.concat(Stream.of(arguments), Stream.of("-c", cluster.directory().toString()))
            .toArray(String[]::new);
    CommandRun run = new CommandRun();
    assertThat(run.run(all)).as(run::err).isZero();
  }

  private static long pid(String node) {
    return cluster.file().nodes().stream()
        .filter(entry -> entry.name().equals(node))
        .mapToLong(ProcessFile.NodeEntry::pid)
        .findFirst()
        .orElseThrow();
  }

  @Test
  @Order(10)
  void withThirtyGroupsSharesMoveAndTheOverviewStaysOneScreen() throws IOException {
    window.open("overview");
    await(DashboardIT::isWell);
    window.resize(1_440, 900);
    long slotsBefore = slotsOf("g1");
    HttpApi operator = new HttpApi(URI.create("http://" + cluster.balancer()), TIMEOUT);
    for (int group = 4; group <= 30; group++) {
      // Bootstrapping so many groups may cause timeouts. The request is idempotent.
      Map<String, String> order = Map.of("name", "g" + group);
      Awaitility.await()
          .pollDelay(Duration.ZERO)
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(() -> {
            HttpApi.Response added = operator.post("/api/groups", order);
            assertThat(added.status()).as(added.detail()).isEqualTo(200);
          });
    }
    await(() -> find("shares-wanted").findElements(By.tagName("li")).size() == 30);
    await(() -> slotsOf("g1") < slotsBefore && find("change").getText().contains("slots moved"));
    assertThat(window.roomBelowOverview()).isPositive();
    assertThat(window.cutsText("#glance-nodes .note")).isFalse();
    window.resize(1_400, 900);
    assertThat(window.cutsText("#glance-nodes .note")).isFalse();
    assertThat(browser.findElements(test("groups-tile")))
        .hasSize(32)
        .allMatch(WebElement::isDisplayed);
    assertThat(browser.findElements(test("group-card"))).hasSize(32);
    assertThat(Accessibility.tooFaint(browser)).as("contrast of shares").isEmpty();
    window.picture("6-thirty-groups");
  }

  private static long slotsOf(String group) {
    return Long.parseLong(
        attribute(
            find("shares-now").findElement(By.cssSelector("[data-group=" + group + "]")),
            "data-slots"));
  }

  @Test
  @Order(11)
  void aNarrowWindowHoldsEverythingWithoutScrollingSideways() throws IOException {
    window.resize(400, 1_600);
    for (String page : DashboardWindow.PAGES.reversed()) {
      window.open(page);
      assertThat(window.tooWide()).as(page).isZero();
    }
    window.picture("5-narrow");
    browser.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
  }

  @Test
  @Order(12)
  void withoutABalancerThePageSaysThatItIsOld() throws IOException {
    cluster.killBalancer();
    await(() -> !attribute(find("connection"), "data-state").equals("live"));
    await(() -> find("old-banner").isDisplayed());
    assertThat(Accessibility.tooFaint(browser)).as("contrast of what is old").isEmpty();
    window.picture("4-balancer-gone");
  }
}
