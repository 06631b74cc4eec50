package dev.flotilla.system.machines;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.e2e.Browser;
import dev.flotilla.system.e2e.DashboardWindow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.By;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.ExpectedConditions;
import org.openqa.selenium.support.ui.WebDriverWait;

/**
 * Tests that the CLI and the dashboard work while any one machine is down, or explain why they need
 * it.
 */
final class MachineDownIT {
  private static final Path COMMANDS = Path.of("src/test/resources/machines/commands.txt");
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** These commands start or stop local processes, or touch only local files. */
  private static final String LOCAL =
      "up|start|stop|demo|node|balancer|chaos .*|bench|simulate|completion|cert .*|backup key|setup (create|install|add)";

  /**
   * These commands connect like a related command in {@code COMMANDS}, or ThreeMachinesIT runs them
   * with a machine down.
   */
  private static final String COVERED = "access .*|backup run|setup remove";

  @TempDir private static Path folder;
  @AutoClose private static ThreeMachines cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = ThreeMachines.start(folder);
    // Build the CDS archive for short commands. `flotilla rehearse` would start another cluster to
    // do so.
    cluster.operate(
        "FLOTILLA_JAVA_OPTS=-XX:ArchiveClassesAtExit=/opt/flotilla/command.jsa flotilla rehearse-commands >/dev/null");
  }

  @Test
  void theListHasEveryCommand() throws IOException {
    String list = Files.readString(COMMANDS);
    assertThat(
            CommandTree.of(new CommandRun().terminal).getSubcommands().values().stream()
                .flatMap(command ->
                    command.getSubcommands().isEmpty()
                        ? Stream.of(command)
                        : command.getSubcommands().values().stream())
                .map(command -> command.getCommandSpec().qualifiedName())
                .filter(name -> !name.matches("flotilla (" + LOCAL + "|" + COVERED + ")")))
        .allMatch(list::contains);
  }

  @ParameterizedTest
  @CsvSource({"1, partitioned", "2, frozen", "3, killed", "1, silent"})
  void theOperatorGoesOn(int down, String fault) throws IOException {
    int up = down % 3 + 1;
    switch (fault) {
      case "silent" -> cluster.cutOff(down);
      case "partitioned" -> cluster.network().cutOffFromPeers(down);
      case "frozen" -> cluster.freeze(down);
      default -> cluster.kill(down);
    }
    try {
      Awaitility.await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(cluster.operate("flotilla health && flotilla balancers"))
                  .containsPattern("b" + down + " .*down"));
      SoftAssertions softly = new SoftAssertions();
      softly.check(() -> visitDashboard(up, down));
      for (String line : Files.readAllLines(COMMANDS)) {
        if (line.startsWith("*") || (fault.equals("silent") && !line.startsWith("#"))) {
          run(
              softly,
              line.replaceFirst("^\\* ", "")
                  .replace("$DOWN", "" + down)
                  .replace("$UP", "" + up)
                  .replace("$PEER", cluster.address(up)));
        }
      }
      softly.assertAll();
    } finally {
      cluster.bringBack(down);
    }
  }

  private static void run(SoftAssertions softly, String line) {
    String[] parts = line.split(" => ", 2);
    String[] expected = (parts.length == 1 ? "0 " : parts[1]).split(" ", 2);
    HostTools.Ran ran = cluster.attempt(parts[0]);
    softly.assertThat(ran.exit()).as("%s%n%s", line, ran.text()).hasToString(expected[0]);
    softly.assertThat(ran.text()).as(line).containsPattern("(?s)" + expected[1]);
  }

  private static void visitDashboard(int up, int down) throws IOException {
    ChromeDriver browser = Browser.open();
    try {
      browser.executeCdpCommand("Security.setIgnoreCertificateErrors", Map.of("ignore", true));
      browser.get("https://" + cluster.address(up) + ":" + ThreeMachines.HTTP_PORT + "/");
      WebDriverWait wait = new WebDriverWait(browser, TIMEOUT);
      WebElement token = browser.findElement(By.id("log-in-token"));
      wait.until(_ -> token.isDisplayed());
      token.sendKeys(cluster.rootToken() + "\n");
      for (String process : List.of("n" + down, "b" + down)) {
        wait.until(ExpectedConditions.textToBePresentInElementLocated(By.id("advice"), process));
      }
      DashboardWindow window = new DashboardWindow(browser);
      assertThat(window.logErrors()).allMatch(error -> error.contains(" 401 "));
      DashboardWindow.PAGES.forEach(window::open);
      assertThat(window.logErrors()).isEmpty();
    } finally {
      browser.quit();
    }
  }
}
