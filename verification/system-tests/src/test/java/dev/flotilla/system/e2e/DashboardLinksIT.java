package dev.flotilla.system.e2e;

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
final class DashboardLinksIT {
  /**
   * A browser keeps previous pages in its back/forward cache, and allows only six connections per
   * server.
   */
  @Test
  void pagesThatWereLeftHoldNoConnection(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      browser.manage().timeouts().pageLoadTimeout(Duration.ofSeconds(10));
      for (int i = 0; i < 12; i++) {
        browser.get("http://" + cluster.config().balancer().advertise() + "/ui/keys?key=" + i);
        new WebDriverWait(browser, Duration.ofSeconds(10), Duration.ofMillis(50))
            .until(_ -> browser.findElement(By.id("connection")).getText().equals("Live"));
      }
    } finally {
      browser.quit();
    }
  }
}
