package dev.flotilla.system.e2e;

import static dev.flotilla.system.e2e.DashboardWindow.soon;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.sync.RedisCommands;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;

/** The pages about data show and do what they say. */
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardEditorIT {
  @TempDir private static Path directory;
  private static InJvmCluster cluster;
  private static RedisClient redisClient;
  private static RedisCommands<String, String> redis;
  private static ChromeDriver browser;
  private static DashboardWindow window;
  private static String url;

  @BeforeAll
  static void start() throws Exception {
    browser = Browser.open();
    window = new DashboardWindow(browser);
    cluster = ClusterBuilder.in(directory).redisPort().upInThisJvm(1, 1);
    url = "http://" + cluster.config().balancer().advertise();
    redisClient = RedisClient.create("redis://" + cluster.config().balancer().redis().advertise());
    redis = redisClient.connect().sync();
  }

  @AfterAll
  static void stop() {
    if (browser != null) {
      browser.quit();
    }
    if (redisClient != null) {
      redisClient.shutdown();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  /** A tab keeps its unsaved text, so each test gets its own. */
  @BeforeEach
  void newTab() {
    String earlier = browser.getWindowHandle();
    String next = browser.switchTo().newWindow(WindowType.TAB).getWindowHandle();
    browser.switchTo().window(earlier).close();
    browser.switchTo().window(next);
  }

  private static void open(String key) {
    browser.get(url + "/ui/keys?prefix=redis/0/" + key + "&key=redis/0/" + key);
    window.awaitText("key-result", "Read at");
  }

  private static void confirm(String button) {
    window.click(button);
    window.click("#confirm-ok");
  }

  @Test
  void aConflictOnDeleteOffersToDelete() {
    redis.set("doomed", "old");
    open("doomed");
    redis.set("doomed", "newer");

    confirm("#key-delete");
    window.awaitText("key-result", "Somebody else changed");
    assertThat(window.text("key-overwrite")).isEqualTo("Delete anyway");
    confirm("#key-overwrite");

    window.awaitText("key-result", "Deleted");
    assertThat(redis.get("doomed")).isNull();
  }

  @Test
  void aTimeToLiveThatIsTypedAgainStartsAgain() {
    redis.setex("session", 3_000, "x");
    open("session");
    String offered = window.value("key-ttl");
    redis.expire("session", 600);

    window.find("key-ttl").sendKeys(Keys.chord(Keys.CONTROL, "a"), offered, Keys.ENTER);

    window.awaitText("key-result", "Saved");
    assertThat(redis.ttl("session")).isGreaterThan(2_000);
  }

  @Test
  void afterACancelledQuestionEverythingNamesTheEditedKey() {
    redis.mset(Map.of("pair1", "a", "pair12", "b"));
    open("pair1");
    window.find("key-value").sendKeys("edited");
    soon(() -> assertThat(window.rows("#key-list a")).hasSize(2));

    window.click("#key-list li:last-child a");
    window.click("#confirm-cancel");

    soon(() -> assertThat(browser.getCurrentUrl()).endsWith("pair1"));
    assertThat(window.rows("#key-list a[aria-current]"))
        .singleElement()
        .asString()
        .startsWith("redis/0/pair1|");
    assertThat(window.value("key-input")).isEqualTo("redis/0/pair1");
    assertThat(window.value("key-value")).isEqualTo("aedited");
  }

  @Test
  void anExpiredKeyIsCalledExpired() {
    redis.setex("brief", 3_000, "x");
    open("brief");
    redis.del("brief");
    browser.executeScript("const now = Date.now; Date.now = () => now() + 3_000_000");

    window.click("#key-save");

    soon(() -> assertThat(window.find("key-conflict").isDisplayed()).isTrue());
    assertThat(window.text("key-result")).contains("has expired").doesNotContain("412", "Somebody");
  }

  @Test
  void keysThatDifferInBlanksLookDifferent() {
    List<String> keys =
        List.of("blank a", "blank  a", "blank a ", "blank\u00a0a", "blank a\u200b", "blank a␣");
    keys.forEach(key -> redis.set(key, "x"));
    browser.get(url + "/ui/keys?prefix=redis/0/blan");

    soon(() -> assertThat(window.rows("#key-list a")).hasSameSizeAs(keys));

    assertThat(browser.findElements(By.cssSelector("#key-list .key-name")))
        .extracting(name -> name.getText().strip())
        .doesNotHaveDuplicates();
    open("blank%20a%20");
    window.click("#key-delete");
    assertThat(window.text("confirm-title")).isEqualTo("Delete redis/0/blank a␣?");
  }

  @Test
  void aLargeStringShowsItsTypeSizeAndBeginning() {
    redis.set("large", "x" + "é".repeat(3 << 20));

    open("large");

    assertThat(window.text("key-type")).isEqualTo("string");
    assertThat(window.text("key-size")).matches("6(\\.0)? MiB");
    assertThat(window.value("key-value")).startsWith("xééé");
    assertThat(window.text("key-note")).contains("its beginning is shown");
  }

  @Test
  void longValuesOfCollectionsCanBeOpened() {
    redis.hset("profile", "story", "a".repeat(100_000) + "the end");
    open("profile");

    soon(() -> window.click("#elements-table .excerpt"));

    window.awaitText("value-text", "the end");
  }

  @Test
  void longValuesOfEtcdCanBeOpened() {
    try (FlotillaClient client = FlotillaClient.connect(url)) {
      client.keyspace().put("config", "a".repeat(3_000) + "the end");
    }
    browser.get(url + "/ui/etcd");

    soon(() -> window.click("#keyspace-table .excerpt"));

    window.awaitText("value-text", "the end");
  }

  @Test
  void aScoreHasTheDigitsThatRedisGivesIt() {
    redis.zadd("board", 0.1, "ann");

    open("board");

    soon(() -> assertThat(window.rows("#elements-table tbody tr")).containsExactly("0|ann|0.1"));
  }

  @Test
  void unsavedTextOutlivesAReload() {
    redis.set("essay", "first");
    open("essay");
    window.find("key-value").sendKeys(" second");

    browser.navigate().refresh();
    soon(() -> assertThat(window.value("key-value")).isEqualTo("first second"));

    redis.set("essay", "a colleague's");
    browser.navigate().refresh();
    window.awaitText("key-draft-text", "first second");
    assertThat(window.value("key-value")).isEqualTo("a colleague's");
  }

  @Test
  void theKeyboardGoesFromAChosenKeyToTheEditor() {
    redis.mset(Map.of("row1", "a", "row2", "b"));
    browser.get(url + "/ui/keys?prefix=redis/0/row");

    soon(() -> browser.findElement(By.cssSelector("#key-list a")).sendKeys(Keys.ENTER));

    soon(() ->
        assertThat(browser.switchTo().activeElement().getDomAttribute("id")).isEqualTo("key-form"));
  }

  @Test
  void aListsErrorEndsWithItsCause() {
    redis.set("back1", "x");
    browser.get(url + "/ui/keys?prefix=redis/0/back");
    window.awaitText("list-note", "1 key");
    browser.executeScript(
        "window.online = fetch; window.fetch = () => Promise.reject(new Error())");
    window.click("[data-testid=key-list-load]");
    window.awaitText("list-note", "cannot be reached");

    browser.executeScript("window.fetch = window.online");

    window.awaitText("list-note", "1 key");
  }

  @Test
  void theSlowestOperationOutlastsABurstAndCanComeFirst() {
    CommandRun run = new CommandRun();
    assertThat(run.run("slow", "set", "--slower-than", "0ms", "--max-entries", "16", "-c", url))
        .as(run::err)
        .isZero();
    redis.slowlogReset();
    redis.eval("for i = 1, 30000000 do end", ScriptOutputType.VALUE);
    soon(() -> {
      redis.get("quick");
      assertThat(redis.slowlogGet(100).toString()).doesNotContainIgnoringCase("eval");
    });
    browser.get(url + "/ui/slow");
    soon(() -> assertThat(window.rows("#slow-entries > li")).isNotEmpty());

    window.click("#slow-order");

    assertThat(window.rows("#slow-entries > li").getFirst()).containsIgnoringCase("eval");
  }
}
