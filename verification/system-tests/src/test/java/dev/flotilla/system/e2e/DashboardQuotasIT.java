package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.chrome.ChromeDriver;

@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardQuotasIT {
  private static final String MARKUP = "<b>acme/";

  @Test
  void aFullQuotaIsShownAsTextAndAmongTheFindings(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    DashboardWindow window = new DashboardWindow(browser);
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      String url = "http://" + cluster.config().balancer().advertise();
      for (String line :
          List.of(
              "set " + MARKUP + "key " + "x".repeat(2_048),
              "set cache/key " + "x".repeat(1_015),
              "quota set " + MARKUP + " --bytes 2KiB",
              "quota set cache/ --bytes 4KiB --evict")) {
        CommandRun run = new CommandRun();
        assertThat(run.run((line + " -c " + url).split(" "))).as(run::err).isZero();
      }

      browser.get(url + "/ui/sizes");
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(window.rows("#quota-list li"))
                  .satisfiesExactly(
                      full ->
                          assertThat(full).contains(MARKUP, "Full: 2.0 KiB of 2.0 KiB in 1 key"),
                      cache -> assertThat(cache).contains("1.0 KiB of 4.0 KiB", "evicted 0 keys")));
      window.picture("quotas");
      assertThat(Accessibility.tooFaint(browser)).isEmpty();
      window.resize(390, 1_500);
      assertThat(window.tooWide()).isZero();

      browser.get(url + "/");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> window.rows("#findings li").toString().contains(MARKUP));
      assertThat(window.logErrors()).isEmpty();
    } finally {
      browser.quit();
    }
  }
}
