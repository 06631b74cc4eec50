package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.source.WriterLease;
import dev.flotilla.launcher.cluster.FailureRelay;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.proto.health.v1.FailingTask;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.observability.LiveScrape;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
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
 * Tests that the CLI, the metrics and the dashboard report the same warnings for an in-process
 * cluster.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class WarningsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir private static Path directory;

  private static ChromeDriver browser;
  private static DashboardWindow window;
  private static InJvmCluster cluster;
  private static String balancer;

  @BeforeAll
  static void open() throws Exception {
    browser = Browser.open();
    window = new DashboardWindow(browser);
    cluster = ClusterBuilder.in(directory).upInThisJvm(1, 3);
    balancer = "http://" + cluster.config().balancer().advertise();
    browser.get(balancer);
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

  private static void soon(ThrowingRunnable assertion) {
    Awaitility.await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(assertion);
  }

  private static WebElement find(String id) {
    return browser.findElement(By.id(id));
  }

  private static String command(Object at, String... arguments) {
    CommandRun run = new CommandRun();
    int code =
        run.run(
            Stream.concat(Stream.of(arguments), Stream.of("-c", at.toString()))
                .toArray(String[]::new));
    return "exit " + code + "\n" + run.out() + run.err();
  }

  @Test
  @Order(1)
  void aTaskThatKeepsFailingIsShownEverywhereUntilItEnds() throws Exception {
    String cause = "task sweep keeps failing: no disk";
    try (PeriodicTask task = Tasks.PROCESS.named("sweep")) {
      task.repeat(
          Duration.ofMillis(200),
          () -> {
            throw new IOException("no disk");
          });
      soon(() ->
          assertThat(command(directory, "status"))
              .contains("n3 and the balancer on 127.0.0.1: their " + cause));
      assertThat(LiveScrape.of(cluster.config()).targets())
          .allSatisfy(target ->
              assertThat(target.text())
                  .containsPattern("flotilla_task_failing\\S*task=\"sweep\"\\S* 1")
                  .containsPattern("flotilla_task_failures_total\\S*task=\"sweep\"\\S* [1-9]"));
      soon(() -> assertThat(find("findings").getText()).contains(cause));
      assertThat(find("verdict").getText()).endsWith("need attention.");
      assertThat(find("nodes-summary").getText()).doesNotContain("healthy");
      window.picture("9-failing-task");
    }
    soon(() -> assertThat(command(directory, "status")).startsWith("exit 0").doesNotContain(cause));
  }

  @Test
  @Order(3)
  void theNodesShowWhatTheirSupervisorReports() {
    FailingTask task = FailingTask.newBuilder().setName("supervisor").setProblem("a bug").build();
    soon(() -> {
      FailureRelay.send(cluster.config(), List.of(task));
      assertThat(command(directory, "status"))
          .contains("their task supervisor keeps failing: a bug");
    });
  }

  @Test
  @Order(2)
  void aTargetWhoseServiceIsGoneIsLateUntilItIsRetired(@TempDir Path once) throws Exception {
    try (Network network = new Network(1);
        GrpcClusterSource source =
            new GrpcClusterSource(
                cluster.config().clusterId(), cluster.config().grpcAddresses().values(), network);
        WriterLease lease = source.acquireWriterLease("/mnt/gone", "a service", TIMEOUT)) {
      long label = source.takeCut().getLabelMillis() - 600_000;
      lease.report(
          ArchiveProgress.newBuilder().setContinuous(true).setRestorableMillis(label).build());
      assertThat(command(directory, "backup", "retire", "/mnt/gone"))
          .contains("exit 1", "a service writes to");
    }
    assertThat(command(directory, "backup", "create", once.toString())).startsWith("exit 0");

    for (Object at : List.of(directory, balancer)) {
      soon(() ->
          assertThat(command(at, "status"))
              .containsPattern("in the worst target, the newest restorable point is 1\\d min old")
              .containsPattern("/mnt/gone: the newest restorable point is 1\\d min old; late")
              .contains("s old; no further backup is expected"));
    }
    window.open("backups");
    soon(() ->
        assertThat(find("backup-targets").getText())
            .contains("Late: ", once.toRealPath().toString()));
    assertThat(Accessibility.tooFaint(browser)).isEmpty();
    window.picture("9-late-target-page");
    window.open("overview");
    assertThat(find("backup").getText()).matches("late: 1\\d min.* old");
    assertThat(Accessibility.tooFaint(browser)).isEmpty();
    window.picture("9-late-target");

    assertThat(command(directory, "backup", "retire", "/mnt/other"))
        .contains("exit 1", "It knows: ");
    assertThat(command(directory, "backup", "retire", "/mnt/gone/")).startsWith("exit 0");
    soon(() ->
        assertThat(command(directory, "status")).startsWith("exit 0").doesNotContain("/mnt/gone"));
  }

  @Test
  @Order(3)
  void duringAMoveThePageNeitherDeniesItNorGuessesItsTime() {
    Object shown =
        browser.executeScript(
            """
            const raw = { placement: { available: true }, progress: { done: false, slotsTotal: 9, slotsLeft: 9 } };
            const files = ['state', 'shares', 'placement'].map((name) => import(`/ui/${name}.js`));
            return Promise.all(files).then(([state, shares, placement]) => {
              const snapshot = state.normalise(raw);
              placement.PlacementView.prototype.update(snapshot);
              return document.getElementById('placement-note').textContent + shares.progressText(snapshot.progress);
            });
            """);
    assertThat(String.valueOf(shown)).startsWith("A change is under way").endsWith("0 bytes left");
  }

  @Test
  @Order(4)
  void aUserWithoutTheLevelObserveIsToldSoAndSeesTheKeys() throws Exception {
    HttpApi admin = new HttpApi(URI.create(balancer), TIMEOUT);
    admin.write("shop/1", new byte[] {'1'});
    admin
        .post("/api/access", Map.of("action", "grant", "role", "shop", "read", "shop/"))
        .orFail("");
    String token =
        admin
            .post("/api/access", Map.of("action", "add-user", "user", "ann", "role", "shop"))
            .orFail("")
            .document()
            .path("token")
            .asString();
    admin.post("/api/access", Map.of("action", "enable")).orFail("");

    soon(() -> find("log-in-token").sendKeys(token + "\n"));
    soon(() -> assertThat(find("connection").getText()).isEqualTo("Limited access"));
    soon(() -> assertThat(browser.getCurrentUrl()).endsWith("/ui/keys"));
    window.open("overview");
    soon(() ->
        assertThat(find("verdict").getText())
            .isEqualTo("You may not see the state of the cluster"));
    assertThat(find("forbidden").getText()).contains("level observe");
    window.open("groups");
    assertThat(find("groups").isDisplayed()).isFalse();
    assertThat(Accessibility.tooFaint(browser)).isEmpty();
    window.open("keys");
    assertThat(find("key-list").getText()).contains("shop/1");
    find("prefix-input").sendKeys("shop/\n");
    soon(() -> assertThat(window.rows("#key-list a")).containsExactly("1|1 byte|string"));
    assertThat(Accessibility.tooFaint(browser)).isEmpty();
    window.picture("9-without-observe");
  }
}
