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
final class DashboardLineEndsIT {
  @Test
  void anEditKeepsCrlfUnlessItsBoxIsCleared(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      browser.get("http://" + cluster.config().balancer().advertise() + "/ui/keys?key=text");
      awaitResult(browser, "There is no key");
      browser.executeScript("return fetch('/v1/kv/text', {method: 'PUT', body: 'a\\r\\nb'})");
      browser.navigate().refresh();
      awaitResult(browser, "Read at");

      browser.findElement(By.id("key-value")).sendKeys("\nc");
      assertThat(savedValue(browser)).isEqualTo("a%0D%0Ab%0D%0Ac");

      new DashboardWindow(browser).click("#key-crlf");
      assertThat(browser.findElement(By.id("key-means")).getText()).contains("Not saved yet");
      assertThat(savedValue(browser)).isEqualTo("a%0Ab%0Ac");
      assertThat(browser.findElement(By.id("key-crlf")).isDisplayed()).isFalse();
    } finally {
      browser.quit();
    }
  }

  private static Object savedValue(ChromeDriver browser) {
    new DashboardWindow(browser).click("#key-save");
    awaitResult(browser, ": revision");
    return browser.executeScript(
        "return fetch('/v1/kv/text').then((answer) => answer.text()).then(encodeURIComponent)");
  }

  private static void awaitResult(ChromeDriver browser, String text) {
    new WebDriverWait(browser, Duration.ofMinutes(1), Duration.ofMillis(50))
        .until(_ -> browser.findElement(By.id("key-result")).getText().contains(text));
  }
}
