package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.memory.Account;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;

@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardSitesIT {
  private ChromeDriver browser;
  private DashboardWindow window;
  private Path file;

  @Test
  void nodesAreGroupedBySiteOnceThereAreSites(@TempDir Path directory) throws Exception {
    browser = Browser.open();
    window = new DashboardWindow(browser);
    ClusterBuilder builder =
        ClusterBuilder.in(directory)
            .nodes(5, "west", "east", "central")
            .group("g1", "n1, n2, n3")
            .group("g2", "n3, n4, n5");
    try (InJvmCluster cluster = builder.inThisJvm().awaitReady()) {
      file = builder.file();
      browser.get("http://" + cluster.config().balancer().advertise() + "/ui/nodes");
      soon(() -> assertThat(zones()).hasSize(5));
      assertThat(browser.findElement(By.id("sites")).isDisplayed()).isFalse();

      soon(() ->
          assertThat(window.rows("#balancer-list li[data-level=ok]"))
              .singleElement()
              .asString()
              .contains("up", "HTTP " + cluster.config().balancer().advertise()));
      soon(() ->
          assertThat(window.rows("#limits-memory li, #limits-caches li"))
              .hasSize(Account.values().length)
              .allSatisfy(account -> assertThat(account).containsPattern(" of [\\d.]+ [MG]iB")));
      assertThat(window.rows("#limits-counts li")).anyMatch(row -> row.contains(" of 10,000"));
      soon(() ->
          assertThat(window.rows("#node-accounts li"))
              .anyMatch(account -> account.startsWith("log_cache"))
              .anyMatch(account -> account.startsWith("replies"))
              .allMatch(account -> account.matches(".* of [\\d.]+ [MG]iB\\|+n[1-5]")));
      assertThat(browser.findElement(By.id("node-memory")).isDisplayed()).isTrue();

      run("placement pause");
      run("placement set sites=east,central,west");
      soon(() ->
          assertThat(zones())
              .containsExactly(
                  "east:", "east", "east", "central:", "central", "west:", "west", "west"));
      soon(() ->
          assertThat(window.rows("#site-list li"))
              .hasSize(3)
              .allSatisfy(site -> assertThat(site).contains("The cluster survives its loss."))
              .first()
              .asString()
              .startsWith("east first choice for leaders|")
              .contains("2 of 2 nodes reachable")
              .containsPattern("to central[\\d.]+ [mµ]sRound trip to west[\\d.]+ [mµ]s"));
      window.picture("sites");
      window.open("groups");
      window.click("#groups-expand");
      soon(() ->
          assertThat(window.rows("[data-group=g1] [data-node=n2] th"))
              .singleElement()
              .asString()
              .endsWith("|east"));
      window.open("overview");
      assertThat(summary()).isEqualTo("Survives the loss of any site");
      assertThat(window.rows("#glance-nodes a")).anyMatch(tile -> tile.startsWith("n3|central"));
      window.picture("sites-overview");

      // With two of its four voters in east, g1 needs that site.
      run("members add g1 n5");
      soon(() -> assertThat(summary()).isEqualTo("Losing east stops groups"));
      run("members remove g1 n1");
      soon(() -> assertThat(summary()).isEqualTo("Losing east may lose writes"));
      window.open("nodes");
      assertThat(window.rows("#site-list li[data-level=bad]"))
          .singleElement()
          .asString()
          .contains("Its loss may lose writes of g1.");
      checkLooks();
      checkRareStates();

      run("placement set sites=");
      soon(() -> assertThat(zones()).hasSize(5));
      assertThat(browser.findElement(By.id("sites")).isDisplayed()).isFalse();
      window.open("overview");
      assertThat(browser.findElement(By.id("glance-sites")).isDisplayed()).isFalse();
      assertThat(window.logErrors()).isEmpty();
    } finally {
      browser.quit();
    }
  }

  private void checkLooks() throws Exception {
    for (String theme : List.of("dark", "light")) {
      window.chooseTheme(theme);
      assertThat(Accessibility.tooFaint(browser)).as(theme).isEmpty();
    }
    window.picture("sites-majority");
    window.resize(390, 2_000);
    assertThat(window.tooWide()).isZero();
    window.picture("sites-narrow");
  }

  /**
   * Checks the display of an unreachable site, nodes without a zone, and a name that contains HTML.
   */
  private void checkRareStates() {
    Object shown =
        browser.executeScript(
            """
            const raw = {
              sites: [
                { name: '<b>a', listed: true, nodes: ['n1'], answering: 0, leaders: 0 },
                { name: 'b', listed: true, nodes: ['n2'], answering: 1, leaders: 1, stoppedByLoss: ['g1'] },
                { name: 'c', listed: true, nodes: ['n3'], answering: 0, leaders: 0, stoppedByLoss: ['g2'] },
                { name: '', nodes: ['n4'], answering: 1, leaders: 0 },
              ],
              roundTrips: [{ from: 'b', to: 'c', millis: 60.4 }],
            };
            return Promise.all([import('/ui/state.js'), import('/ui/sites.js')]).then(([state, sites]) => {
              sites.drawSites(state.normalise(raw));
              return document.getElementById('site-list').textContent + document.getElementById('glance-sites').textContent;
            });
            """);
    assertThat(String.valueOf(shown))
        .containsSubsequence(
            "<b>a",
            "It is unreachable, and the cluster continues without it.",
            "Its loss would stop g1, but lose no write.",
            "Round trip to <b>a–Round trip to c60",
            "It is unreachable, which stops g2.",
            "Round trip to b60",
            "No zone not in the setting sites",
            "Losing b or c stops groups");
  }

  /** Returns the zone of each row in the node table, with a colon after heading rows. */
  private List<String> zones() {
    return window.rows("#node-rows tr").stream()
        .map(row -> row.contains("|") ? row.split("\\|", -1)[1] : row + ":")
        .toList();
  }

  private String summary() {
    return browser.findElement(By.id("glance-sites")).getText();
  }

  private void run(String line) {
    CommandRun run = new CommandRun();
    assertThat(run.run((line + " -c " + file).split(" "))).as(run::err).isZero();
  }

  private static void soon(ThrowingRunnable check) {
    await().atMost(Duration.ofMinutes(1)).untilAsserted(check);
  }
}
