package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardExpiryIT {
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void anEditKeepsTheExpiryUnlessItsFieldIsEmptied(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      browser.get("http://" + cluster.config().balancer().advertise() + "/ui/keys?key=session");
      awaitResult(browser, "There is no key");
      browser.findElement(By.id("key-ttl")).sendKeys("1h");
      assertThat(expiryAfterAnEdit(browser)).startsWith("in ");

      browser.navigate().refresh();
      awaitResult(browser, "Read at");
      assertThat(expiryAfterAnEdit(browser)).startsWith("in ");

      browser.findElement(By.id("key-ttl")).clear();
      assertThat(expiryAfterAnEdit(browser)).isEqualTo("never");
    } finally {
      browser.quit();
    }
  }

  @Test
  void anEditKeepsTheExpiryThatWasSetMeanwhile(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      browser.get("http://" + cluster.config().balancer().advertise() + "/ui/keys");
      SoftAssertions softly = new SoftAssertions();
      for (String query : List.of("?ttl=600s", "")) {
        send(browser, "PUT", query);
        open(browser, cluster);
        send(browser, "POST", "?touch=1d");
        expiryAfterAnEdit(browser);
        softly.assertThat(timeLeft(browser)).as("read with " + query).isGreaterThan(HOUR);
      }

      send(browser, "PUT", "?ttl=600s");
      open(browser, cluster);
      send(browser, "PUT", "?ttl=1d");
      overwrite(browser);
      softly.assertThat(timeLeft(browser)).as("overwritten").isGreaterThan(HOUR);

      // By the shifted browser clock the key has expired, so reusing its remaining TTL would expire
      // it immediately.
      open(browser, cluster);
      browser.executeScript("const now = Date.now; Date.now = () => now() + 2 * 86_400_000");
      send(browser, "DELETE", "");
      overwrite(browser);
      softly.assertThat(timeLeft(browser)).as("created again").isGreaterThan(HOUR);
      softly.assertAll();
    } finally {
      browser.quit();
    }
  }

  private static void open(ChromeDriver browser, InJvmCluster cluster) {
    browser.get("http://" + cluster.config().balancer().advertise() + "/ui/keys?key=session");
    awaitResult(browser, "Read at");
  }

  private static void overwrite(ChromeDriver browser) {
    DashboardWindow window = new DashboardWindow(browser);
    window.click("#key-save");
    DashboardWindow.soon(() -> assertThat(window.find("key-overwrite").isDisplayed()).isTrue());
    window.click("#key-overwrite");
    window.click("#confirm-ok");
    awaitResult(browser, ": revision");
  }

  /** Changes the key through the HTTP API, bypassing the editor. */
  private static void send(ChromeDriver browser, String method, String query) {
    String script =
        "return fetch('/v1/kv/session' + arguments[1], {method: arguments[0]}).then((r) => r.ok)";
    assertThat(browser.executeScript(script, method, query)).isEqualTo(true);
  }

  /** Returns the key's remaining TTL, or zero if the key is absent or does not expire. */
  private static Duration timeLeft(ChromeDriver browser) {
    String script =
        """
        return fetch('/v1/kv/session', {method: 'HEAD', cache: 'no-store'})
          .then(({ headers }) => parseInt(headers.get('X-Flotilla-Expires-In') ?? '0'));
        """;
    return Duration.ofMillis((Long) browser.executeScript(script));
  }

  private static String expiryAfterAnEdit(ChromeDriver browser) {
    browser.findElement(By.id("key-value")).sendKeys("x");
    new DashboardWindow(browser).click("#key-save");
    awaitResult(browser, ": revision");
    return browser.findElement(By.id("key-expiry")).getText();
  }

  private static void awaitResult(ChromeDriver browser, String text) {
    new WebDriverWait(browser, Duration.ofMinutes(1), Duration.ofMillis(50))
        .until(_ -> browser.findElement(By.id("key-result")).getText().contains(text));
  }
}
