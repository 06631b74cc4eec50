package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.launcher.connect.HttpApi;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.openqa.selenium.By;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

/** The steps of {@link DashboardIT} that check the dashboard's read-only pages. */
record DashboardPages(ChromeDriver browser, String balancer) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String MARKUP = "<img src=x onerror=alert(1)>";

  void checkKeyspace() throws IOException {
    try (FlotillaClient client = FlotillaClient.builder(balancer).timeout(TIMEOUT).connect()) {
      Keyspace keyspace = client.keyspace();
      keyspace.put("config/" + MARKUP, "<b>bold</b>\n");
      keyspace.put("config/long", "x" + "é".repeat(500));
      for (int i = 10; i < 40; i++) {
        keyspace.put("config/service/" + i, "10.0.0." + i + ":8080");
      }
      keyspace.put("web/1", "up", keyspace.lease(Duration.ofMinutes(10)));
      long token = keyspace.lock("jobs/nightly").token();

      window().open("etcd");
      browser.findElement(By.id("keyspace-prefix")).sendKeys("config/");
      List<String> first = press("#keyspace-load", "Page 1 has 25 keys");
      assertThat(first.getFirst()).startsWith("config/" + MARKUP + "|<b>bold</b>\\u000a|12 bytes|");
      assertThat(first.get(1)).startsWith("config/long|x" + "é".repeat(127) + "…|1,001 bytes|");
      assertThat(browser.findElements(By.cssSelector("#keyspace :is(img, b)"))).isEmpty();
      assertThat(Accessibility.tooFaint(browser)).as("contrast of etcd's keys").isEmpty();
      window().picture("7-etcd-keys");
      assertThat(press("#keyspace-next", "Page 2 has 7 keys").getLast())
          .startsWith("config/service/39|");
      assertThat(browser.findElement(By.id("keyspace-next")).isEnabled()).isFalse();
      assertThat(press("#keyspace-back", "Page 1 has 25 keys")).isEqualTo(first);

      assertThat(press("[data-view=leases]", " lease"))
          .anyMatch(row -> row.contains("|web/1|–|10 min|"));
      window().picture("7-etcd-leases");
      browser.executeScript("document.getElementById('keyspace-prefix').value = ''");
      assertThat(press("[data-view=locks]", "1 lock").getFirst())
          .matches("jobs/nightly\\|[0-9a-f]{16}\\|" + token + "\\|0");
    }

    HttpApi admin = new HttpApi(URI.create(balancer), TIMEOUT);
    admin.post("/api/access", Map.of("action", "grant", "role", "shop", "read", MARKUP)).orFail("");
    admin
        .post("/api/access", Map.of("action", "add-user", "user", "ann", "role", "shop"))
        .orFail("");
    // Leave the key list open for the keyboard and narrow-window tests.
    press("[data-view=keys]", "Page 1 has 25 keys");
    window().open("access");
    assertThat(window().rows("#roles-table tr")).contains("shop|–|" + MARKUP + "*|–|–");
    assertThat(browser.findElement(By.id("rights")).getText()).contains("Access control is off");
    assertThat(window().rows("#users-table tr")).contains("ann|shop|1|no|–");
    window().picture("7-users");
  }

  /**
   * Clicks a control, waits until the panel's note contains the given text, and returns the table's
   * rows with cells separated by "|".
   */
  private List<String> press(String control, String note) {
    window().click(control);
    new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(50))
        .withMessage(this::note)
        .until(_ -> note().contains(note));
    return window().rows("#keyspace-table tbody tr");
  }

  private String note() {
    return browser.findElement(By.id("keyspace-note")).getText();
  }

  /** Checks the API page in a new tab, leaving the dashboard's tab unchanged. */
  void checkApi() throws IOException {
    String dashboard = browser.getWindowHandle();
    String address = browser.findElement(By.linkText("API")).getDomProperty("href");
    browser.switchTo().newWindow(WindowType.TAB);
    try {
      browser.get(address);
      WebElement link =
          new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(50))
              .until(page -> page.findElement(By.linkText("PUT /v1/kv/{key}")));
      window().picture("8-api");
      link.click();
      new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(50))
          .until(page ->
              page.findElement(By.cssSelector("h2:target + p")).getText().startsWith("Set a key"));
      window().picture("8-api-route");
      Object brokenLinks =
          browser.executeScript(
              """
              return [...document.querySelectorAll('#api a[href^="#"]')]
                .filter((link) => !document.getElementById(link.hash.slice(1))).length;
              """);
      assertThat(brokenLinks).isEqualTo(0L);
    } finally {
      browser.close();
      browser.switchTo().window(dashboard);
    }
  }

  /**
   * Checks that a chart starts at its first sample until its samples span more than the selected
   * range.
   */
  void checkRangeOfCharts() {
    window().open("overview");
    window().click("[data-seconds='1800']");
    WebElement chart = browser.findElement(By.id("chart-rate"));
    LongSupplier seconds = () -> Long.parseLong(chart.getDomAttribute("data-seconds"));
    assertThat(seconds.getAsLong()).isLessThan(1_800);
    Object range =
        browser.executeScript(
            "return import('/ui/charts.js').then(({ timeRange }) => timeRange([0, 500], 60))");
    assertThat(range).isEqualTo(List.of(440L, 500L));
    window().click("[data-seconds='60']");
    assertThat(seconds.getAsLong()).isLessThanOrEqualTo(60);
    assertThat(window().rows("#chart-range [aria-pressed=true][data-seconds='60']")).hasSize(1);
  }

  private DashboardWindow window() {
    return new DashboardWindow(browser);
  }
}
