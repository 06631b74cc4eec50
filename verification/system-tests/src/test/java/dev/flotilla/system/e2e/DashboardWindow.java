package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.openqa.selenium.By;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.support.ui.WebDriverWait;

/** Browser actions shared by the dashboard tests. */
public record DashboardWindow(ChromeDriver browser) {
  public static final List<String> PAGES =
      List.of(
          "overview",
          "load",
          "slow",
          "groups",
          "nodes",
          "backups",
          "events",
          "keys",
          "sizes",
          "etcd",
          "access",
          "api");

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Follows the link in the navigation, and waits until the page has read its data. */
  public void open(String page) {
    click("[data-link=" + page + "]");
    assertThat(browser.findElement(By.tagName("html")).getDomAttribute("data-page"))
        .isEqualTo(page);
    awaitAnswers();
  }

  void awaitAnswers() {
    String script =
        """
        const page = document.documentElement.dataset.page;
        return !document.querySelector('main').innerText.includes('Reading…')
          && (page !== 'api' || document.querySelector('#api-index a') !== null);
        """;
    new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(50))
        .until(_ -> browser.executeScript(script));
  }

  /** Waits until an assertion about the page holds. */
  static void soon(ThrowingRunnable assertion) {
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(assertion);
  }

  WebElement find(String id) {
    return browser.findElement(By.id(id));
  }

  /** Returns the visible text of an element. */
  String text(String id) {
    return find(id).getText();
  }

  /** Returns the content of an input. */
  String value(String id) {
    return String.valueOf(find(id).getDomProperty("value"));
  }

  void awaitText(String id, String... parts) {
    soon(() -> assertThat(text(id)).contains(parts));
  }

  /** Clicks by script, not by mouse, because a health finding may appear and shift the layout. */
  void click(String selector) {
    browser.executeScript("document.querySelector(arguments[0]).click()", selector);
  }

  /** The text of each element that the selector finds, with a bar between its children. */
  List<String> rows(String selector) {
    Object rows =
        browser.executeScript(
            """
            return [...document.querySelectorAll(arguments[0])].map((row) => [...row.children]
              .filter((cell) => !cell.matches('svg')).map((cell) => cell.textContent).join('|'));
            """,
            selector);
    return ((List<?>) rows).stream().map(String::valueOf).toList();
  }

  /**
   * Emulates the size, because a browser window is at least 500 pixels wide and phones are
   * narrower.
   */
  void resize(int width, int height) {
    browser.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
  }

  void chooseTheme(String theme) {
    new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(10))
        .until(_ -> {
          click("#theme-toggle");
          String label = browser.findElement(By.id("theme-toggle")).getAccessibleName();
          return label.regionMatches(true, 0, theme, 0, theme.length());
        });
    assertThat(browser.findElement(By.tagName("html")).getDomAttribute("data-theme"))
        .isEqualTo(theme);
  }

  /** Returns whether any of the selected elements shows only a part of its text. */
  boolean cutsText(String selector) {
    return (Boolean)
        browser.executeScript(
            "return [...document.querySelectorAll(arguments[0])].some((e) => e.scrollWidth > e.clientWidth)",
            selector);
  }

  /** The pixels by which the page is wider than the window. */
  long tooWide() {
    return (Long)
        browser.executeScript(
            "return document.documentElement.scrollWidth - document.documentElement.clientWidth");
  }

  /**
   * Returns the free pixels below the overview. Health findings, such as a slow disk on the test
   * machine, are hidden for the measurement.
   */
  long roomBelowOverview() {
    return (Long)
        browser.executeScript(
            """
            const advice = document.getElementById('advice');
            advice.style.display = 'none';
            const bottom = document.getElementById('glance').getBoundingClientRect().bottom + scrollY;
            advice.style.display = '';
            return Math.round(innerHeight - bottom);
            """);
  }

  /** Returns the console errors since the last call, such as blocked scripts and exceptions. */
  public List<String> logErrors() {
    return browser.manage().logs().get("browser").getAll().stream()
        .filter(entry -> entry.getLevel().intValue() >= Level.SEVERE.intValue())
        .map(LogEntry::getMessage)
        .filter(text -> !text.matches(".*/api/keyspace/.* 503 .*")) // a read during an election
        .toList();
  }

  void picture(String name) throws IOException {
    Files.write(Browser.PICTURES.resolve(name + ".png"), browser.getScreenshotAs(OutputType.BYTES));
  }
}
