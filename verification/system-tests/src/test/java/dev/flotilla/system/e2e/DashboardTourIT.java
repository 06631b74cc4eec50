package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;

/**
 * A browser visits every page in both themes, at the widths of a desktop and a phone, as an
 * administrator and as a user who may read one prefix. The pictures are {@code
 * target/screenshots/tour-*}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardTourIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String FOR_OPERATORS = "This page is for operators";

  @TempDir private static Path directory;
  @TempDir private static Path files;

  private static ChromeDriver browser;
  private static DashboardWindow window;
  private static InJvmCluster cluster;
  private static String balancer;
  private static String adminToken;
  private static String userToken;

  @BeforeAll
  static void open() throws Exception {
    browser = Browser.open();
    window = new DashboardWindow(browser);
    cluster = ClusterBuilder.in(directory).upInThisJvm(1, 3);
    balancer = "http://" + cluster.config().balancer().advertise();
    importKeys();
    try (FlotillaClient client = FlotillaClient.builder(balancer).timeout(TIMEOUT).connect()) {
      client.keyspace().put("config/region", "north");
      client.keyspace().put("redis/0/shop:open", "true");
    }
    command("backup", "create", files.resolve("backups").toString(), "-c", directory.toString());
    access(Map.of("action", "grant", "role", "shop", "read", "redis/0/shop:"));
    userToken = access(Map.of("action", "add-user", "user", "ann", "role", "shop"));
    adminToken = access(Map.of("action", "enable"));
  }

  @AfterAll
  static void close() {
    if (browser != null) {
      browser.quit();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private static void importKeys() throws IOException {
    List<String> lines = new ArrayList<>();
    IntStream.range(100, 350).forEach(i -> lines.add(string("session/" + i, "visitor " + i)));
    IntStream.range(10, 13).forEach(i -> lines.add(string("redis/0/shop:order:" + i, "paid")));
    lines.add(string(MARKUP, "<b>bold</b>"));
    lines.add(string("only/one/" + "long".repeat(40), "alone"));
    lines.add("{'key_base64':'//4=','value':'binary key'}");
    lines.add(string("redis/0/secret", "not for the shop"));
    lines.add(string("redis/0/shop:motto", "Everything must go"));
    lines.add(collection("cart", "hash", 1, _ -> "{'field':'<b>','value':'" + MARKUP + "'}"));
    lines.add(collection("jobs", "list", 2_000, i -> "'job " + i + "'"));
    lines.add(collection("tags", "set", 1, _ -> "'sale'"));
    lines.add(collection("top", "zset", 3, i -> "{'member':'m" + i + "','score':" + -i + ".5}"));
    String fields = "'fields':[{'field':'level','value':'warn'}]";
    lines.add(collection("log", "stream", 2, i -> "{'id':'5-" + i + "'," + fields + "}"));
    Path file = files.resolve("keys");
    Files.writeString(file, String.join("\n", lines).replace('\'', '"'));
    command("import", file.toString(), "-c", balancer);
  }

  private static String string(String key, String value) {
    return "{'key':'%s','value':'%s'}".formatted(key, value);
  }

  private static String collection(String name, String type, int size, IntFunction<String> each) {
    return "{'key':'redis/0/shop:%s','type':'%s','elements':[%s]}"
        .formatted(
            name, type, IntStream.range(0, size).mapToObj(each).collect(Collectors.joining(",")));
  }

  private static void command(String... arguments) {
    CommandRun run = new CommandRun();
    assertThat(run.run(arguments)).as(run::err).isZero();
  }

  /** Returns the token, if the change gives one. */
  private static String access(Map<String, String> change) {
    HttpApi admin = new HttpApi(URI.create(balancer), TIMEOUT);
    return admin.post("/api/access", change).orFail("").document().path("token").asString("");
  }

  private static void soon(ThrowingRunnable assertion) {
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(assertion);
  }

  private static WebElement find(String id) {
    return browser.findElement(By.id(id));
  }

  private static String shown() {
    return String.valueOf(browser.executeScript("return document.querySelector('main').innerText"));
  }

  private static void logIn(String token, String user) {
    soon(() -> assertThat(find("log-in-token").isDisplayed()).isTrue());
    find("log-in-token").sendKeys(token + "\n");
    soon(() -> assertThat(find("user").getText()).isEqualTo(user));
    assertThat(window.logErrors()).allMatch(error -> error.contains(" 401 "));
  }

  /** Clicks the row of the key list that has this name, and returns the list's rows. */
  private static List<String> choose(String name) {
    browser.findElement(By.xpath("//ul[@id='key-list']//a[bdi='" + name + "']")).click();
    window.awaitAnswers();
    return keyRows();
  }

  private static List<String> keyRows() {
    return window.rows("#key-list a");
  }

  private static List<String> elementsOf(String name, String type, String size) {
    choose(name);
    soon(() -> assertThat(window.rows("#key-meta > *")).startsWith("Type|" + type, "Size|" + size));
    return window.rows("#elements tbody tr");
  }

  /**
   * Visits every page at each width and in each theme.
   *
   * @param texts the text that each page must show
   */
  private static void tour(String user, Map<String, String> texts) throws IOException {
    SoftAssertions softly = new SoftAssertions();
    for (String device : List.of("desktop", "phone")) {
      boolean isPhone = device.equals("phone");
      window.resize(isPhone ? 390 : 1_440, isPhone ? 1_500 : 900);
      for (String theme : List.of("dark", "light")) {
        window.chooseTheme(theme);
        for (String page : DashboardWindow.PAGES) {
          String name = String.join("-", "tour", user, device, theme, page);
          window.open(page);
          soon(() -> assertThat(shown()).as(name).contains(texts.get(page)));
          if (page.equals("keys")) {
            List.of("redis/", "0/", "shop:").forEach(DashboardTourIT::choose);
            elementsOf("log", "stream", "2 entries");
          } else if (page.equals("api")) {
            softly.assertThat(window.tooWide()).as("width of the index, " + name).isZero();
            window.click("[href='#post-v1kvtxn']");
            soon(() -> assertThat(shown()).contains("as one transaction"));
          }
          window.picture(name);
          softly.assertThat(window.tooWide()).as("width of " + name).isZero();
          softly.assertThat(Accessibility.tooFaint(browser)).as("contrast of " + name).isEmpty();
          softly.assertThat(shown()).as(name).doesNotContainPattern("undefined|NaN|\\b1 keys");
        }
      }
    }
    // A browser logs the 409 by which it learns that a key is a collection.
    softly.assertThat(window.logErrors()).allMatch(error -> error.matches(".*/v1/kv/.* 409 .*"));
    window.resize(1_440, 900);
    softly.assertAll();
  }

  @Test
  @Order(1)
  void onlyTheApiIsShownWithoutALogIn() throws IOException {
    window.resize(1_440, 900);
    browser.get(balancer + "/ui/api.html#get-v1kv");
    soon(() -> assertThat(find("reference").getText()).startsWith("GET /v1/kv\nList keys"));
    soon(() -> assertThat(find("connection").getText()).isEqualTo("Limited access"));
    assertThat(find("log-in-dialog").isDisplayed()).isFalse();
    find("api-filter").sendKeys("post transaction");
    assertThat(window.rows("#api-index a:not([hidden])")).containsExactly("POST|/v1/kv:txn");

    window.open("keys");
    find("log-in-token").sendKeys("wrong\n");
    soon(() -> assertThat(find("log-in-problem").getText()).contains("does not know this token"));
    window.picture("tour-log-in");
    find("log-in-token").clear();
    logIn(adminToken, "root");
  }

  @Test
  @Order(2)
  void keysAreFoldedPagedAndStayText() {
    soon(() ->
        assertThat(keyRows())
            .containsExactly(
                MARKUP + "|11 bytes|string",
                "only/one/" + "long".repeat(40) + "|5 bytes|string",
                "redis/|10 keys · 19 KiB",
                "session/|250 keys · 5.4 KiB",
                "0xfffe|10 bytes|string"));
    choose("0xfffe");
    assertThat(find("key-value").getDomProperty("value")).isEqualTo("binary key");
    choose(MARKUP);
    assertThat(find("key-value").getDomProperty("value")).isEqualTo("<b>bold</b>");
    assertThat(browser.findElements(By.cssSelector("main :is(img, b)"))).isEmpty();

    List<String> names = new ArrayList<>(choose("session/"));
    while (find("list-next").isEnabled()) {
      window.click("#list-next");
      window.awaitAnswers();
      names.addAll(keyRows());
    }
    assertThat(names)
        .isEqualTo(IntStream.range(100, 350).mapToObj(i -> i + "|11 bytes|string").toList());
    browser.navigate().back();
    soon(() -> assertThat(keyRows()).contains("session/|250 keys · 5.4 KiB"));
  }

  @Test
  @Order(3)
  void everyTypeShowsItsElements() throws IOException {
    browser.get(balancer + "/ui/keys?prefix=redis/0/shop:");
    soon(() -> assertThat(keyRows()).contains("order:|3 keys · 75 bytes", "jobs|19 KiB|list"));

    assertThat(elementsOf("cart", "hash", "1 field")).containsExactly("<b>|" + MARKUP);
    assertThat(browser.findElements(By.cssSelector("main :is(img, b)"))).isEmpty();
    assertThat(elementsOf("tags", "set", "1 member")).containsExactly("sale");
    assertThat(elementsOf("top", "sorted set", "3 members"))
        .containsExactly("0|m2|-2.5", "1|m1|-1.5", "2|m0|0.5");
    assertThat(elementsOf("log", "stream", "2 entries"))
        .containsExactly("5-0|level warn", "5-1|level warn");
    assertThat(elementsOf("jobs", "list", "2,000 elements")).hasSize(25).startsWith("0|job 0");
    window.click("#elements-next");
    window.awaitAnswers();
    assertThat(window.rows("#elements tbody tr")).startsWith("25|job 25");
    window.picture("tour-list");

    browser.navigate().refresh();
    soon(() -> assertThat(find("elements-note").getText()).isEqualTo("1 to 25 of 2,000"));
  }

  @Test
  @Order(3)
  void sizesLeadToTheLargestFolderAndStayText() throws IOException {
    String planted =
        "/v1/kv/" + URLEncoder.encode(MARKUP + ":x", StandardCharsets.UTF_8).replace("+", "%20");
    HttpApi admin = new HttpApi(URI.create(balancer), TIMEOUT, null, adminToken);
    admin.send("PUT", planted, Map.of(), new byte[10_000]).orFail("");
    window.open("sizes");
    admin.send("DELETE", planted).orFail("");

    assertThat(window.rows("#sizes-folders tbody tr").stream().map(row -> row.split("\\|")[0]))
        .containsExactly("redis/", MARKUP + ":", "session/", "only/", "Keys at this level");
    assertThat(window.rows("#sizes-map a").get(1)).startsWith(MARKUP + ":|9.8 KiB");
    assertThat(window.rows("#sizes-largest tbody tr").get(1))
        .isEqualTo(MARKUP + ":x|string|9.8 KiB");
    assertThat(browser.findElements(By.cssSelector("main :is(img, b)"))).isEmpty();
    window.picture("tour-sizes");
    assertThat(browser.findElements(By.cssSelector("#sizes :is(a[href], button, input)")))
        .noneMatch(control -> control.getAccessibleName().isBlank());
    assertThat(Accessibility.notForKeyboards(browser)).isEmpty();

    window.click("#sizes-map a");
    window.click("#sizes-depth :nth-child(2)");
    window.awaitAnswers();
    assertThat(window.rows("#sizes-folders tbody tr").getFirst()).startsWith("0/shop:|");
    window.click("#sizes-largest a");
    soon(
        () -> assertThat(find("key-input").getDomProperty("value")).isEqualTo("redis/0/shop:jobs"));
  }

  @Test
  @Order(4)
  void eventsAreSentencesAndTheirStepsAreHiddenAtFirst() {
    window.open("events");
    soon(() -> assertThat(find("feed").getText()).contains("leads g1", "to the backup target"));
    assertThat(find("feed").getText())
        .doesNotContain("asks for votes", "checkpoint")
        .doesNotContainPattern("127\\.0\\.0\\.1:|group \\d");
    window.click("#feed-details");
    assertThat(find("feed").getText()).contains("asks for votes", "took a checkpoint of etcd");
    window.click("#feed-details");
  }

  @Test
  @Order(5)
  void anAdministratorSeesEveryPage() throws IOException {
    window.open("overview");
    soon(() -> assertThat(window.rows("#glance-nodes a")).hasSize(3));
    assertThat(window.roomBelowOverview()).isPositive();
    tour(
        "admin",
        Map.ofEntries(
            Map.entry("overview", "3 replicas"),
            Map.entry("groups", "Quorum: 3 of 3 reachable"),
            Map.entry("nodes", "Repair and balance"),
            Map.entry("backups", "The newest restore point is"),
            Map.entry("events", "leads g1"),
            Map.entry("keys", "session/"),
            Map.entry("sizes", "Largest keys"),
            Map.entry("etcd", "config/region"),
            Map.entry("access", "redis/0/shop:*"),
            Map.entry("api", "The HTTP API"),
            Map.entry("load", "Keys by calls"),
            Map.entry("slow", "100 ms or more")));
  }

  @Test
  @Order(6)
  void aUserSeesOnePrefixAndIsToldAboutTheRest() throws IOException {
    window.open("access");
    window.click("#log-out");
    logIn(userToken, "ann");
    tour(
        "user",
        Map.ofEntries(
            Map.entry("overview", FOR_OPERATORS),
            Map.entry("groups", FOR_OPERATORS),
            Map.entry("nodes", FOR_OPERATORS),
            Map.entry("backups", FOR_OPERATORS),
            Map.entry("events", FOR_OPERATORS),
            Map.entry("keys", "Your keys"),
            Map.entry("sizes", "order:"),
            Map.entry("etcd", "redis/0/shop:open"),
            Map.entry("access", "redis/0/shop:*"),
            Map.entry("api", "The HTTP API"),
            Map.entry("load", FOR_OPERATORS),
            Map.entry("slow", FOR_OPERATORS)));

    window.open("sizes");
    window.click("#sizes-path a");
    window.awaitAnswers();
    assertThat(shown())
        .contains("in 9 keys", "Only the keys that you may read")
        .doesNotContain("session/", "secret", "only/");
    window.open("keys");
    assertThat(keyRows()).containsExactly("redis/|9 keys · 19 KiB");
    List.of("redis/", "0/", "shop:", "motto").forEach(DashboardTourIT::choose);
    assertThat(find("key-value").getDomProperty("value")).isEqualTo("Everything must go");
    assertThat(find("key-save").isDisplayed()).isFalse();
    browser.get(balancer + "/ui/keys?prefix=session/&key=redis/0/secret");
    soon(() -> assertThat(shown()).contains("You may read no keys with", "403 FORBIDDEN"));
  }

  /**
   * Uses a fake listing that returns short pages, as a real one does when it skips many expired
   * keys.
   */
  @Test
  @Order(7)
  void foldingSkipsLargeFoldersAndCrossesTheGapsOfRights() {
    Object folded =
        browser.executeScript(
            """
            const files = ['bytes', 'folding'].map((name) => import(`/ui/${name}.js`));
            return Promise.all(files).then(async ([{ compare, textOf, utf8 }, { foldedPage }]) => {
              const many = Array.from({ length: 50000 }, (_, i) => `a/${100000 + i}`);
              const keys = [...many, 'b/x1', 'b/y1', 'b/z1', 'c'].map(utf8);
              let requests = 0;
              const list = async ({ start, end, cursor }) => {
                requests++;
                const all = keys.filter((key) => compare(key, start) >= 0 && compare(key, end) < 0);
                const to = Number(cursor) + 40;
                return { keys: all.slice(to - 40, to).map((key) => ({ key })), cursor: to < all.length ? `${to}` : null };
              };
              const ranges = [['a', 'b/y'], ['b/z', 'd']].map(([start, end]) => ({ start: utf8(start), end: utf8(end) }));
              const { rows, next } = await foldedPage(list, ranges, utf8(''), null);
              return `${rows.map((row) => `${textOf(row.folder ?? row.first.key)} ${row.count} ${row.more}`)}; ${next}; ${requests}`;
            });
            """);
    assertThat(folded).isEqualTo("a/ 120 true,b/ 2 false,c 1 false; null; 5");
  }
}
