package dev.flotilla.system.e2e;

import static dev.flotilla.system.e2e.DashboardWindow.soon;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import tools.jackson.databind.json.JsonMapper;

/** What the dashboard shows to whom, during a login and after its end. */
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class DashboardLogInIT {
  private static final String KEY_PAGE = "/ui/keys?prefix=shop/&key=shop/motto";
  private static final String VALUE = "everything-must-go";

  @TempDir private static Path directory;
  @TempDir private static Path otherDirectory;
  private static InJvmCluster cluster;
  private static String url;
  private static String rootToken;

  private ChromeDriver browser;
  private DashboardWindow window;

  @BeforeAll
  static void start() throws Exception {
    cluster = ClusterBuilder.in(directory).upInThisJvm(1, 1);
    url = "http://" + cluster.config().balancer().advertise();
    rootToken = enableAccess(url);
    write("shop/motto", VALUE);
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void open() throws IOException {
    browser = Browser.open();
    window = new DashboardWindow(browser);
  }

  @AfterEach
  void quit() {
    if (browser != null) {
      browser.quit();
    }
  }

  private static String enableAccess(String balancer) {
    CommandRun run = new CommandRun();
    assertThat(run.run("access", "enable", "-o", "json", "-c", balancer)).as(run::err).isZero();
    return JsonMapper.shared().readTree(run.out()).path("token").asString();
  }

  private static HttpResponse<String> send(
      String method, String path, String body, String... headers) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(url + path))
              .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
              .header("Content-Type", "application/json")
              .headers(headers)
              .build();
      return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    }
  }

  private static String as(String token, String method, String path, String body) {
    HttpResponse<String> response = send(method, path, body, "Authorization", "Bearer " + token);
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
    return response.body();
  }

  private static void write(String key, String value) {
    as(rootToken, "PUT", "/v1/kv/" + key, value);
  }

  private static String access(String change) {
    String answer = as(rootToken, "POST", "/api/access", change);
    return JsonMapper.shared().readTree(answer).path("token").asString("");
  }

  /** Adds a user who may read {@code shop/}, through a role of the same name. */
  private static String addUser(String name, String more) {
    access("{'action':'grant','role':'%s','read':'shop/'%s}".formatted(name, more));
    return access("{'action':'add-user','user':'%s','role':'%s'}".formatted(name, name));
  }

  private WebElement find(String id) {
    return browser.findElement(By.id(id));
  }

  /** Returns all that the document holds, whether it is visible or not. */
  private String content() {
    return String.valueOf(
        browser.executeScript(
            "return document.body.textContent + [...document.querySelectorAll('input, textarea')].map((e) => e.value)"));
  }

  private String visible() {
    return browser.findElement(By.tagName("body")).getText();
  }

  private void logIn(String page, String token, String user) {
    browser.get(page);
    soon(() -> assertThat(find("log-in-token").isDisplayed()).isTrue());
    find("log-in-token").sendKeys(token + "\n");
    awaitUser(user);
  }

  private void awaitUser(String user) {
    soon(() -> assertThat(find("user").getText()).isEqualTo(user));
  }

  private void awaitValue() {
    soon(() -> assertThat(content()).contains(VALUE));
  }

  private void awaitEmptied(String reason) {
    soon(() -> {
      assertThat(content()).doesNotContain(VALUE, "motto");
      assertThat(visible()).contains(reason);
    });
  }

  @Test
  void aLogoutEmptiesOtherTabsAndEndsTheirStreams() {
    logIn(url + KEY_PAGE, rootToken, "root");
    awaitValue();
    soon(() -> assertThat(find("connection").getDomAttribute("data-state")).isEqualTo("live"));
    String first = browser.getWindowHandle();
    browser.switchTo().newWindow(WindowType.TAB).get(url + "/ui/access");
    awaitUser("root");

    window.click("#log-out");

    awaitEmptied("You have logged out.");
    browser.switchTo().window(first);
    awaitEmptied("You have logged out.");
    soon(() -> assertThat(find("connection").getDomAttribute("data-state")).isEqualTo("forbidden"));
  }

  @Test
  void backShowsNothingAfterALogout() {
    logIn(url + "/ui/events", rootToken, "root");
    browser.get(url + KEY_PAGE);
    awaitValue();
    browser.executeScript("window.wasKept = true");
    browser.get(url + "/ui/access");
    awaitUser("root");
    browser.navigate().back();
    assertThat(
            browser.executeScript(
                "return window.wasKept ?? JSON.stringify(performance.getEntriesByType('navigation')[0].notRestoredReasons)"))
        .as("the page comes from the back/forward cache")
        .isEqualTo(true);
    soon(() -> assertThat(find("connection").getDomAttribute("data-state")).isEqualTo("live"));
    browser.navigate().forward();
    awaitUser("root");

    window.click("#log-out");
    soon(() -> assertThat(find("log-in-token").isDisplayed()).isTrue());
    browser.executeScript("history.back()");

    soon(() -> assertThat(browser.getCurrentUrl()).contains("/ui/keys"));
    awaitEmptied("You have logged out.");
  }

  @Test
  void aRemovedUsersPageIsEmptyBehindTheDialog() throws IOException {
    logIn(url + KEY_PAGE, addUser("ann", ""), "ann");
    awaitValue();

    access("{'action':'remove-user','user':'ann'}");

    awaitEmptied("Your login has ended");
    window.picture("log-in-ended");
    find("log-in-token").sendKeys(Keys.ESCAPE);
    soon(() -> assertThat(find("log-in-dialog").isDisplayed()).isFalse());
    awaitEmptied("Your login has ended");
    window.picture("log-in-ended-behind");
  }

  @Test
  void aRevokedRoleEmptiesThePage() {
    logIn(url + KEY_PAGE, addUser("bob", ""), "bob");
    awaitValue();

    access("{'action':'revoke-role','user':'bob','role':'bob'}");

    awaitEmptied("Your permissions have changed");
    awaitUser("bob");
  }

  @Test
  void aUserWhoMayOnlyWriteCanSave() {
    access("{'action':'grant','role':'sender','write':'inbox/'}");
    logIn(url + "/ui/keys", access("{'action':'add-user','user':'dan','role':'sender'}"), "dan");
    find("key-input").sendKeys("inbox/new");

    for (String text : List.of("first", " second")) {
      find("key-value").sendKeys(text);
      window.click("#key-save");
      soon(() -> assertThat(as(rootToken, "GET", "/v1/kv/inbox/new", "")).endsWith(text));
      window.awaitText("key-result", "inbox/new at");
    }

    find("key-input").sendKeys(Keys.HOME, "x");
    assertThat(window.text("key-note")).isEqualTo("You may not write this key.");
  }

  @Test
  void anEditOutlivesTheLoginOfItsUserAlone() {
    logIn(url + KEY_PAGE, addUser("eve", ",'write':'shop/'"), "eve");
    awaitValue();
    find("key-value").sendKeys(" today");

    String next = access("{'action':'add-token','user':'eve'}");
    access("{'action':'end-old-tokens','user':'eve'}");
    awaitEmptied("Your login has ended");
    find("log-in-token").sendKeys(next + "\n");
    soon(() -> assertThat(window.value("key-value")).isEqualTo(VALUE + " today"));

    access("{'action':'remove-user','user':'eve'}");
    awaitEmptied("Your login has ended");
    find("log-in-token").sendKeys(rootToken + "\n");
    awaitUser("root");
    soon(() -> assertThat(browser.executeScript("return sessionStorage.length")).isEqualTo(0L));
    assertThat(content()).doesNotContain("today");
  }

  @Test
  void thePageFollowsANewRole() {
    write("depot/stock", "7");
    logIn(url + "/", addUser("fay", ""), "fay");
    soon(() -> assertThat(browser.getCurrentUrl()).endsWith("/ui/keys"));
    window.awaitText("key-list", "shop/");

    access("{'action':'grant','role':'fay','read':'depot/'}");

    window.awaitText("key-list", "depot/stock");
  }

  @Test
  void theDialogDropsAWrongTokenAndCanBeCancelled() {
    browser.get(url + "/ui/keys");
    soon(() -> find("log-in-token").sendKeys("wrong\n"));
    window.awaitText("log-in-problem", "does not know");
    assertThat(window.value("log-in-token")).isEmpty();

    window.click("#log-in-cancel");

    assertThat(find("log-in-dialog").isDisplayed()).isFalse();
  }

  @Test
  void loginsAtTwoPortsOfOneHostBothLast() throws Exception {
    try (InJvmCluster other = ClusterBuilder.in(otherDirectory).upInThisJvm(1, 1)) {
      String otherUrl = "http://" + other.config().balancer().advertise();
      logIn(url + KEY_PAGE, rootToken, "root");
      logIn(otherUrl + "/ui/access", enableAccess(otherUrl), "root");

      browser.get(url + KEY_PAGE);
      awaitValue();
      browser.get(otherUrl + "/ui/access");
      awaitUser("root");
      window.click("#log-out");
      awaitEmptied("You have logged out.");
      browser.get(url + KEY_PAGE);
      awaitValue();
    }
  }

  @Test
  void aServerAtAnotherPortGetsNothingThatItCanUse() throws IOException {
    CompletableFuture<String> cookies = new CompletableFuture<>();
    HttpServer neighbour =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    neighbour.createContext(
        "/",
        exchange -> {
          try (exchange) {
            cookies.complete(String.valueOf(exchange.getRequestHeaders().getFirst("Cookie")));
            exchange.sendResponseHeaders(200, -1);
          }
        });
    neighbour.start();
    try {
      logIn(url + KEY_PAGE, rootToken, "root");
      assertThat((String) browser.executeScript("return JSON.stringify({ ...localStorage })"))
          .doesNotContain(rootToken);
      browser.get("http://" + URI.create(url).getHost() + ":" + neighbour.getAddress().getPort());

      assertThat(cookies.join()).contains("flotilla").doesNotContain(rootToken);
      assertThat(send("GET", "/v1/kv/shop/motto", "", "Cookie", cookies.join()).statusCode())
          .isEqualTo(401);
    } finally {
      neighbour.stop(0);
    }
  }

  @Test
  void anObserverSeesOnlyTheQuotasOnItsOwnKeys() {
    String token = addUser("carl", ",'level':'observe'");
    write("acme-merger/plan", "x".repeat(7_777));
    as(rootToken, "PUT", "/api/quotas?prefix=acme-merger/", "{'bytes':7001}");
    as(rootToken, "PUT", "/api/quotas?prefix=shop/", "{'bytes':1000000}");

    logIn(url + "/ui/sizes", token, "carl");
    soon(() -> assertThat(content()).contains("it is full"));
    soon(
        () -> assertThat(content()).contains("The keys under 'shop/'", "may not read was changed"));
    assertThat(window.rows("#quota-list li")).singleElement().asString().contains("shop/");
    for (String page : List.of("overview", "events", "sizes")) {
      window.open(page);
      assertThat(content() + browser.getTitle()).doesNotContain("acme");
    }
    for (String path : List.of("/api/status", "/api/quotas", "/metrics")) {
      assertThat(as(token, "GET", path, ""))
          .contains("shop/")
          .doesNotContain("acme", "imitBytes\":7001", " 7001.0");
      assertThat(as(rootToken, "GET", path, "")).contains("shop/", "acme-merger/");
    }

    window.click("a[href='/metrics']");
    soon(() -> assertThat(visible()).contains("flotilla_quota_full{quota=\"(hidden)\"} 1.0"));
  }
}
