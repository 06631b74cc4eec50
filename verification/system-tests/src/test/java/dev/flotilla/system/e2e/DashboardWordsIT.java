package dev.flotilla.system.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.slot.Slots;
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
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;

@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardWordsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void aSearchOffersTheDatabasesOfRedisThatHaveSuchKeys(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    DashboardWindow window = new DashboardWindow(browser);
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      String url = "http://" + cluster.config().balancer().advertise();
      for (String key : List.of("0/acme:cart", "1/zebra", "12/acme:job", "2/able", "3/acme:page")) {
        CommandRun run = new CommandRun();
        assertThat(run.run("set", "redis/" + key, "x", "-c", url)).as(run::err).isZero();
      }

      browser.get(url + "/ui/keys?prefix=acme:");
      awaitRows(window, "#list-redis button", "redis/0/acme:", "redis/12/acme:", "redis/3/acme:");
      window.picture("redis-offer");
      window.click("#list-redis button");
      await().atMost(TIMEOUT).until(() -> window.rows("#key-list li").toString().contains("cart"));
      assertThat(window.rows("#list-redis button")).isEmpty();

      browser.get(url + "/ui/keys?prefix=redis/0/acme:*");
      awaitRows(window, "#list-redis button", "redis/0/acme:");

      window.open("groups");
      browser.findElement(By.id("locate-input")).sendKeys("acme:job");
      awaitRows(window, "#locate-redis button", "redis/12/acme:job");
      window.click("#locate-redis button");
      assertThat(browser.findElement(By.id("locate-input")).getDomProperty("value"))
          .isEqualTo("redis/12/acme:job");
      String slot = String.valueOf(Slots.of("redis/12/acme:job".getBytes(UTF_8)));
      await()
          .atMost(TIMEOUT)
          .until(() ->
              slot.equals(
                  browser.findElement(By.id("locate-result")).getDomAttribute("data-slot")));
      assertThat(window.logErrors()).isEmpty();

      sizesOpenOnTheFirstLevelThatBranches(window);
      aNodeShowsItsCpuAndMemoryUse(window);
      aSilentNodeIsDownAndATroubledOneHasNoScore(browser);
      theBannerWarnsForSomeSecondsAfterASlowOperation(browser);
    } finally {
      browser.quit();
    }
  }

  /**
   * Injects node states that this cluster never has. The script renders and reads them before the
   * next real snapshot arrives.
   */
  private static void aSilentNodeIsDownAndATroubledOneHasNoScore(ChromeDriver browser) {
    Object shown =
        browser.executeScript(
            """
            const raw = { nodes: [
              { name: 'a', health: 'suspect', answers: false, score: 0 },
              { name: 'b', health: 'troubled', answers: false, score: 100 },
              { name: 'c', health: 'troubled', answers: true, score: 100 },
              { name: 'd', health: 'healthy', answers: true, score: 100 }] };
            return Promise.all([import('/ui/state.js'), import('/ui/nodes.js')]).then(([state, nodes]) => {
              nodes.NodesView.prototype.update(state.normalise(raw));
              const cell = (row, label) => row.querySelector(`[data-label=${label}]`).textContent;
              const rows = [...document.querySelectorAll('[data-testid=node-row]')];
              return [...rows.map((row) => `${cell(row, 'State')} ${cell(row, 'Score')}`),
                document.getElementById('nodes-summary').textContent];
            });
            """);
    assertThat(shown)
        .isEqualTo(
            List.of(
                "down 0", "down –", "troubled –", "healthy 100", "2 down, 1 troubled, 1 healthy"));
  }

  private static void theBannerWarnsForSomeSecondsAfterASlowOperation(ChromeDriver browser) {
    Object shown =
        browser.executeScript(
            """
            return Promise.all([import('/ui/state.js'), import('/ui/verdict.js')]).then(([{ State }, { verdict }]) => {
              const state = new State();
              return [[1000, 0], [2000, 0.2], [16000, 0], [17000, 0]].map(([at, slow]) => {
                state.accept({ at, conclusion: 'Healthy.', load: { slow } });
                const { level, text } = verdict(state.snapshot);
                return `${level}: ${text}`;
              });
            });
            """);

    String warning = "warn: Healthy. Some operations take over 1 s.";
    assertThat(shown).isEqualTo(List.of("ok: Healthy.", warning, warning, "ok: Healthy."));
  }

  private static void aNodeShowsItsCpuAndMemoryUse(DashboardWindow window) {
    window.open("nodes");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(window.rows("#node-rows tr").toString())
                .containsPattern("\\|[0-9.]+ %\\|[0-9.]+ [MG]iB\\|")
                .as("the clients' delay, and the share of background work")
                .containsPattern("\\|[0-9.]+ [mµ]?s\\|[0-9.]+ %"));
  }

  private static void sizesOpenOnTheFirstLevelThatBranches(DashboardWindow window) {
    window.open("sizes");
    assertThat(window.rows("#sizes-folders a")).contains("0/", "1/", "12/", "2/", "3/");

    window.click("#sizes-path a");
    window.awaitAnswers();
    assertThat(window.rows("#sizes-folders a")).containsExactly("redis/");
  }

  private static void awaitRows(DashboardWindow window, String selector, String... rows) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(window.rows(selector)).containsExactly(rows));
  }
}
