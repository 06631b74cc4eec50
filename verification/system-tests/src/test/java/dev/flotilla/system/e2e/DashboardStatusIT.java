package dev.flotilla.system.e2e;

import static dev.flotilla.system.e2e.DashboardWindow.soon;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.chrome.ChromeDriver;

/** The pages for operators follow a cluster of processes through faults and changes. */
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class DashboardStatusIT {
  /** Returns the class of the bar that is drawn at the right end of g1's strip. */
  private static final String STRIP_NOW =
      """
      return [...document.querySelectorAll('[data-group=g1] .strip rect')]
        .filter((bar) => bar.x.baseVal.value < 999 && bar.x.baseVal.value + bar.width.baseVal.value > 999)
        .map((bar) => bar.getAttribute('class')).join();
      """;

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static ChromeDriver browser;
  private static DashboardWindow window;
  private static Process backupService;

  @BeforeAll
  static void start() throws IOException {
    browser = Browser.open();
    window = new DashboardWindow(browser);
    cluster =
        ClusterBuilder.in(directory.resolve("my data"))
            .up("--processes", "--enable-chaos", "--groups", "1", "--nodes", "3");
    browser.get("http://" + cluster.balancer() + "/ui/groups?group=g1");
  }

  @AfterAll
  static void stop() throws IOException {
    if (browser != null) {
      browser.quit();
    }
    if (backupService != null) {
      backupService.destroyForcibly();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private static void run(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--cluster", cluster.directory().toString()));
    CommandRun run = new CommandRun();
    assertThat(run.run(all.toArray(String[]::new))).as(run::err).isZero();
  }

  private static void awaitStrip(String level) {
    soon(() -> assertThat(browser.executeScript(STRIP_NOW)).isEqualTo("strip-" + level));
  }

  private static void awaitEvent(String pattern) {
    soon(() ->
        assertThat(window.rows("#feed li")).anyMatch(row -> row.matches(".*" + pattern + ".*")));
  }

  private static List<String> faultsOf(String node) {
    return window.rows("[data-group=g1] [data-node=" + node + "] .fault-buttons > :not([hidden])");
  }

  @Test
  @Order(1)
  void theStripAndTheRemediesFollowAnOutage() throws Exception {
    awaitStrip("ok");
    assertThat(faultsOf("n2")).hasSize(4);

    run("chaos", "pause", "n2");
    awaitStrip("warn");
    window.awaitText("findings", "resume or end the process of n2");
    assertThat(window.text("findings")).doesNotContain("flotilla node n2");
    run("chaos", "kill", "n2");
    window.awaitText(
        "findings",
        "flotilla node n2 --cluster '" + cluster.directory() + "'",
        "\nThis has lasted for ");
    soon(() -> assertThat(faultsOf("n2")).hasSize(1));

    run("chaos", "kill", "n3");
    awaitStrip("bad");
    browser.navigate().refresh();
    awaitStrip("bad");
    run("chaos", "restart", "n2");
    run("chaos", "restart", "n3");
    awaitStrip("ok");
  }

  @Test
  @Order(2)
  void aFullQuotaAndItsEndAreEvents() {
    run("set", "cache/page", "x".repeat(2_000));
    run("quota", "set", "cache/", "--bytes", "1000");
    awaitEvent("Warning.The quota on 'cache/' is full");

    run("delete", "cache/page");

    awaitEvent("Resolved: the quota on 'cache/' is full");
  }

  @Test
  @Order(3)
  void theBackupsPageKnowsWhetherTheServiceRuns() throws Exception {
    window.open("backups");
    backupService =
        TestCluster.begin(
            directory.resolve("backup.out"),
            "backup",
            "run",
            directory.resolve("backups").toString(),
            "--spool",
            directory.resolve("spool").toString(),
            "--cluster",
            cluster.directory().toString());
    window.awaitText("backup-targets", "service writes here", "newest complete backup");

    backupService.destroy();

    window.awaitText("backup-targets", "has stopped");
  }

  @Test
  @Order(4)
  void aBalancerHasOneNameAndItsDeathIsAnEvent() throws Exception {
    Process second =
        TestCluster.begin(
            directory.resolve("second.out"),
            "balancer",
            "second",
            "--set",
            "balancer.http=127.0.0.1:" + FreePorts.base(),
            "--set",
            "balancer.etcd=",
            "--set",
            "balancer.redis=",
            "--cluster",
            cluster.directory().toString());
    try {
      soon(() -> assertThat(window.rows("#balancer-list [data-balancer=second]")).hasSize(1));
      window.open("load");
      window.awaitText("load-balancers-note", "second");
    } finally {
      second.destroyForcibly().waitFor();
    }
    awaitEvent("Warning.second: this balancer is");

    run("balancers", "remove", "second");

    awaitEvent("Resolved: second");
  }

  @Test
  @Order(5)
  void theEndOfAMigrationIsAnEventAndFiveGroupsShowTheirLeaders() {
    for (String group : List.of("g2", "g3", "g4", "g5")) {
      run("groups", "add", group);
    }

    awaitEvent("The migration of slots has ended");
    window.open("overview");
    soon(() -> assertThat(window.text("glance-groups").split("led by", -1)).hasSize(8));
    window.resize(1_440, 900);
    assertThat(window.cutsText("#glance-groups .tile > *")).isFalse();
  }

  @Test
  @Order(6)
  void aLateBackupIsExplainedWithItsRemedy() {
    window.open("backups");

    // A service's target counts as late after a minute.
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> window.text("backup-targets").contains("Late"));

    window.awaitText("verdict", "backup");
    window.awaitText("findings", "see to flotilla backup run");
    awaitEvent("Warning.The backup target");
  }

  @Test
  @Order(7)
  void nodesInOneProcessOfferNoFaults() throws IOException {
    cluster.close();
    cluster = ClusterBuilder.in(directory.resolve("one")).up("--enable-chaos", "--single");
    browser.get("http://" + cluster.balancer() + "/ui/groups?group=g1");

    soon(() -> assertThat(window.rows("[data-group=g1] [data-node=n1]")).hasSize(1));

    assertThat(faultsOf("n1")).isEmpty();
  }
}
