package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.Keyspace;
import dev.flotilla.launcher.connect.HttpApi;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.openqa.selenium.By;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

/** The steps of {@link DashboardIT} through what the dashboard only lists. */
record DashboardPages(ChromeDriver browser, String balancer, Path pictures) {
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

      browser.findElement(By.id("keyspace-prefix")).sendKeys("config/");
      List<String> first = press("#keyspace-load", "Page 1 has 25 keys");
      assertThat(first.getFirst()).startsWith("config/" + MARKUP + "|<b>bold</b>\\u000a|12 bytes|");
      assertThat(first.get(1)).startsWith("config/long|x" + "é".repeat(127) + "…|1,001 bytes|");
      assertThat(browser.findElements(By.cssSelector("#keyspace :is(img, b)"))).isEmpty();
      assertThat(Accessibility.tooFaint(browser)).as("contrast of etcd's keys").isEmpty();
      picture("7-etcd-keys");
      assertThat(press("#keyspace-next", "Page 2 has 7 keys").getLast())
          .startsWith("config/service/39|");
      assertThat(browser.findElement(By.id("keyspace-next")).isEnabled()).isFalse();
      assertThat(press("#keyspace-back", "Page 1 has 25 keys")).isEqualTo(first);

      assertThat(press("[data-view=leases]", " lease"))
          .anyMatch(row -> row.contains("|web/1|–|10 m|"));
      picture("7-etcd-leases");
      browser.executeScript("document.getElementById('keyspace-prefix').value = ''");
      assertThat(press("[data-view=locks]", "has 1 lock").getFirst())
          .matches("jobs/nightly\\|[0-9a-f]{16}\\|" + token + "\\|0");
    }

    HttpApi admin = new HttpApi(URI.create(balancer), TIMEOUT);
    admin.post("/api/access", Map.of("action", "grant", "role", "shop", "read", MARKUP)).orFail("");
    admin
        .post("/api/access", Map.of("action", "add-user", "user", "ann", "role", "shop"))
        .orFail("");
    assertThat(press("[data-view=roles]", " role")).contains("shop|–|" + MARKUP + "*|–");
    assertThat(press("[data-view=users]", "Access control is off")).contains("ann|shop|1|no|–");
    picture("7-users");
    press(
        "[data-view=keys]",
        "Page 1 has 25 keys"); // for the tests of the keyboard and a narrow window
  }

  /** Returns the rows, with a bar between their cells, once the panel's note has this text. */
  private List<String> press(String control, String note) {
    browser.executeScript("document.querySelector(arguments[0]).click()", control);
    new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(50))
        .withMessage(this::note)
        .until(_ -> note().contains(note));
    Object rows =
        browser.executeScript(
            """
            return [...document.getElementById('keyspace-rows').rows]
              .map((row) => [...row.cells].map((cell) => cell.textContent).join('|'));
            """);
    return ((List<?>) rows).stream().map(String::valueOf).toList();
  }

  private String note() {
    return browser.findElement(By.id("keyspace-note")).getText();
  }

  /** In another tab, so that the dashboard stays as it is. */
  void checkApi() throws IOException {
    String dashboard = browser.getWindowHandle();
    String address = browser.findElement(By.linkText("API")).getDomProperty("href");
    browser.switchTo().newWindow(WindowType.TAB);
    try {
      browser.get(address);
      WebElement link =
          new WebDriverWait(browser, TIMEOUT, Duration.ofMillis(50))
              .until(page -> page.findElement(By.linkText("PUT /v1/kv/{key}")));
      picture("8-api");
      link.click();
      assertThat(browser.findElement(By.cssSelector("h2:target + p")).getText())
          .startsWith("Sets a key");
      picture("8-api-route");
      Object brokenLinks =
          browser.executeScript(
              """
              return [...document.querySelectorAll('main a')]
                .filter((link) => !document.getElementById(link.hash.slice(1))).length;
              """);
      assertThat(brokenLinks).isEqualTo(0L);
    } finally {
      browser.close();
      browser.switchTo().window(dashboard);
    }
  }

  private void picture(String name) throws IOException {
    browser.executeScript("document.getElementById('keyspace')?.scrollIntoView()");
    Files.write(pictures.resolve(name + ".png"), browser.getScreenshotAs(OutputType.BYTES));
  }
}
