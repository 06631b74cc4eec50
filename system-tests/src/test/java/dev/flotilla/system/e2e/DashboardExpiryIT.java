package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardExpiryIT {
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
