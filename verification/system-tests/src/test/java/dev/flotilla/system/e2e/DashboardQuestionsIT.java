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
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardQuestionsIT {
  /**
   * A script that runs the dashboard's actions on fake state that the test can change. Its group
   * and nodes do not exist in the cluster.
   */
  private static final String ACTIONS =
      """
      return import('/ui/actions.js').then(({ Actions }) => {
        window.group = { name: 'g9', leader: 'n7', members: [] };
        window.actions = new Actions({ group: () => window.group }, () => true);
        window.actions.stepDown('g9');
      });
      """;

  private static final String SHOWN =
      """
      return document.querySelector('#confirm-dialog[open] #confirm-text')?.textContent
        ?? document.getElementById('toasts').textContent;
      """;

  @Test
  void aQuestionThatTheClusterHasOutdatedIsAskedAgain(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      browser.get("http://" + cluster.config().balancer().advertise() + "/ui/keys");
      browser.executeScript(ACTIONS);
      assertThat((String) browser.executeScript(SHOWN)).startsWith("n7 transfers");

      browser.executeScript("window.group.leader = 'n8'");
      assertThat(confirm(browser)).contains("has changed", "n8 transfers");
      assertThat(confirm(browser)).containsIgnoringCase("there is no group g9");
    } finally {
      browser.quit();
    }
  }

  @Test
  void twoQuestionsInQuickSuccessionBothGetTheirAnswers(@TempDir Path directory) throws Exception {
    ChromeDriver browser = Browser.open();
    try (InJvmCluster cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1)) {
      browser.get("http://" + cluster.config().balancer().advertise() + "/ui/keys");

      Object answers =
          browser.executeScript(
              """
              return import('/ui/dialogs.js').then(async ({ ask }) => {
                const question = { title: 'Restart?', lines: [], verb: 'Restart' };
                const dialog = document.getElementById('confirm-dialog');
                const first = ask(question);
                document.getElementById('confirm-ok').click();
                const second = ask(question);
                await new Promise((resolve) => dialog.addEventListener('close', resolve));
                document.getElementById('confirm-ok').click();
                return `${await first} ${await second}`;
              });
              """);

      assertThat(answers).isEqualTo("true true");
    } finally {
      browser.quit();
    }
  }

  /** Confirms the dialog and returns the text of the next dialog, or of the result toast. */
  private static String confirm(ChromeDriver browser) {
    new DashboardWindow(browser).click("#confirm-ok");
    return new WebDriverWait(browser, Duration.ofMinutes(1), Duration.ofMillis(50))
        .until(_ -> browser.executeScript(SHOWN) instanceof String s && !s.isEmpty() ? s : null);
  }
}
