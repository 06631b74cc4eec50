package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.control.cluster.ClusterEvent.Kind;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/**
 * Tests which roles may call which HTTP routes. A route that is missing from the table fails the
 * test.
 */
final class AccessTableTest {
  private static final FakeKv KV = new FakeKv(3).withEtcd();
  private static final TestAccess ACCESS = new TestAccess();
  private static final TestApi API = TestApi.guarded(KV, ACCESS).started();

  /** The expected access: "log-in" is status 401, "no" is 403, and "yes" is any other status. */
  private static final String EXPECTED =
      """
      route                  nobody reader writer editor observer operator admin
      GET /                  yes    yes    yes    yes    yes      yes      yes
      GET /ui/{asset}        yes    yes    yes    yes    yes      yes      yes
      GET /openapi.yaml      yes    yes    yes    yes    yes      yes      yes
      GET /livez             yes    yes    yes    yes    yes      yes      yes
      GET /reachz            yes    yes    yes    yes    yes      yes      yes
      GET /readyz            yes    yes    yes    yes    yes      yes      yes
      POST /request          log-in no     yes    yes    no       no       yes
      PUT /v1/kv/{key}       log-in no     yes    yes    no       no       yes
      POST /v1/kv/{key}      log-in no     no     yes    no       no       yes
      DELETE /v1/kv/{key}    log-in no     yes    yes    no       no       yes
      GET /v1/kv/{key}       log-in yes    no     yes    no       no       yes
      HEAD /v1/kv/{key}      log-in yes    no     yes    no       no       yes
      GET /v1/kv             log-in yes    no     yes    no       no       yes
      DELETE /v1/kv          log-in no     yes    yes    no       no       yes
      GET /v1/kv:watch       log-in yes    no     yes    no       no       yes
      POST /v1/kv:batch      log-in yes    yes    yes    yes      yes      yes
      POST /v1/kv:txn        log-in yes    no     yes    no       no       yes
      POST /v1/exchange      log-in yes    yes    yes    yes      yes      yes
      POST /api/write        log-in no     no     no     no       no       yes
      GET /v1/layout         log-in yes    yes    yes    yes      yes      yes
      GET /api/keyspace/keys log-in yes    no     yes    no       no       yes
      GET /api/keyspace/locks log-in yes   no     yes    no       no       yes
      GET /api/keyspace/leases log-in yes  yes    yes    yes      yes      yes
      GET /api/elements      log-in yes    no     yes    no       no       yes
      GET /api/sizes         log-in yes    no     yes    no       no       yes
      GET /metrics           log-in no     no     no     yes      yes      yes
      GET /api/status        log-in no     no     no     yes      yes      yes
      GET /api/events        log-in no     no     no     yes      yes      yes
      GET /api/top           log-in no     no     no     yes      yes      yes
      GET /api/slow          log-in no     no     no     yes      yes      yes
      POST /api/slow         log-in no     no     no     no       yes      yes
      DELETE /api/slow       log-in no     no     no     no       yes      yes
      GET /api/ring          log-in no     no     no     yes      yes      yes
      GET /api/locate        log-in no     no     no     yes      yes      yes
      POST /api/health       log-in no     no     no     yes      yes      yes
      GET /api/log-in        log-in yes    yes    yes    yes      yes      yes
      POST /api/log-in       yes    yes    yes    yes    yes      yes      yes
      DELETE /api/log-in     yes    yes    yes    yes    yes      yes      yes
      GET /api/access        log-in no     no     no     no       no       yes
      POST /api/access       log-in no     no     no     no       no       yes
      POST /api/step-down    log-in no     no     no     no       yes      yes
      POST /api/chaos        log-in no     no     no     no       yes      yes
      GET /api/groups        log-in no     no     no     yes      yes      yes
      POST /api/groups       log-in no     no     no     no       yes      yes
      DELETE /api/groups/{name} log-in no     no     no     no       yes      yes
      PUT /api/groups/{name}/weight log-in no     no     no     no       yes      yes
      GET /api/nodes         log-in no     no     no     yes      yes      yes
      DELETE /api/nodes/{name} log-in no     no     no     no       yes      yes
      POST /api/nodes/{name}/pause log-in no     no     no     no       yes      yes
      DELETE /api/balancers/{name} log-in no     no     no     no       yes      yes
      GET /api/placement     log-in no     no     no     yes      yes      yes
      POST /api/placement    log-in no     no     no     no       yes      yes
      POST /api/placement/pause log-in no     no     no     no       yes      yes
      POST /api/placement/resume log-in no     no     no     no       yes      yes
      PUT /api/placement/pinned/{name} log-in no     no     no     no       yes      yes
      DELETE /api/placement/pinned/{name} log-in no     no     no     no       yes      yes
      POST /api/nodes/{name}/resume log-in no     no     no     no       yes      yes
      GET /api/quotas               log-in no     no     no     yes      yes      yes
      PUT /api/quotas               log-in no     no     no     no       no       yes
      DELETE /api/quotas            log-in no     no     no     no       no       yes
      GET /api/limits               log-in no     no     no     yes      yes      yes
      PUT /api/limits               log-in no     no     no     no       no       yes
      """;

  /** Valid bodies for the routes that would reject an empty one before checking key permissions. */
  private static final Map<String, String> BODIES =
      Map.of(
          "/request", "key=app/k&request=SET|app/k|v",
          "/v1/kv:batch", "{\"ops\":[{\"op\":\"get\",\"key\":\"app/k\"}]}",
          "/v1/kv:txn", "{\"ops\":[{\"op\":\"get\",\"key\":\"app/k\"}]}",
          "/api/write", "{\"data\":\"d\"}",
          "/api/log-in", "{\"token\":\"reader\"}");

  @AfterAll
  static void close() {
    API.close();
  }

  @Test
  void everyRouteAdmitsExactlyTheExpectedCallers() {
    List<String> expected = EXPECTED.lines().map(line -> line.replaceAll(" +", " ")).toList();
    String[] callers = expected.getFirst().split(" ");
    List<String> found = new ArrayList<>();
    for (String route : API.web.endpoints()) {
      StringBuilder line = new StringBuilder(route);
      for (int i = 1; i < callers.length; i++) {
        line.append(' ').append(answer(route, callers[i]));
      }
      found.add(line.toString());
    }
    assertThat(found).containsExactlyInAnyOrderElementsOf(expected.subList(1, expected.size()));
  }

  @Test
  void aDeleteByPrefixNeedsTheWholePrefixAndItsCursorNeedsAReader() {
    for (String query : List.of("prefix=app", "all=true", "prefix=app/&limit=1")) {
      HttpResponse<String> response =
          API.call("DELETE", "/v1/kv?" + query, "", "Authorization", "Bearer writer");
      assertThat(response.statusCode()).as(query).isEqualTo(403);
    }
  }

  private static String answer(String route, String caller) {
    KV.reset();
    String[] words = route.split(" ");
    // A GET of these routes would stream forever.
    String method =
        words[1].equals("/api/events") || words[1].endsWith(":watch") ? "HEAD" : words[0];
    String path = words[1].replaceAll("\\{.*}", "app%2Fk");
    String query =
        switch (route) {
          case "GET /v1/kv", "DELETE /v1/kv", "GET /v1/kv:watch" -> "?prefix=app/";
          case "GET /api/keyspace/keys", "GET /api/keyspace/locks" -> "?prefix=app/";
          case "POST /v1/kv/{key}" -> "?add=1";
          case "GET /api/locate", "GET /api/elements" -> "?key=app/k";
          default -> "";
        };
    String body = BODIES.getOrDefault(path, "");
    HttpResponse<String> response =
        caller.equals("nobody")
            ? API.call(method, path + query, body, "Content-Type", "application/json")
            : API.call(
                method,
                path + query,
                body,
                "Content-Type",
                "application/json",
                "Authorization",
                "Bearer " + caller);
    return switch (response.statusCode()) {
      case 401 -> "log-in";
      case 403 -> "no";
      default -> "yes";
    };
  }

  /**
   * A caller that guesses another user's client id cannot consume that client's sequence numbers.
   */
  @Test
  void aClientIdBelongsToItsUser() {
    assertThat(identity("writer")).isEqualTo(identity("writer")).isNotEqualTo(identity("editor"));
  }

  private static CallerIdentity identity(String user) {
    KV.reset();
    String[] headers = {
      "Authorization", "Bearer " + user, "X-Client-Id", "shop", "X-Request-Seq", "7"
    };
    assertThat(API.call("PUT", "/v1/kv/app%2Fk", "v", headers).statusCode()).isEqualTo(201);
    return KV.lastOptions.identity();
  }

  @Test
  void eachOperationOfABatchIsDecidedByItself() {
    KV.reset();
    String batch =
        """
        {"ops":[{"op":"put","key":"app/1","value":"v"},{"op":"put","key":"other","value":"v"},
        {"op":"put","key":"app/2","value":"v","if_absent":true}]}\
        """;
    HttpResponse<String> response =
        API.call(
            "POST",
            "/v1/kv:batch",
            batch,
            "Content-Type",
            "application/json",
            "Authorization",
            "Bearer writer");
    assertThat(response.body().replaceAll(".*?\"status\":(\\d+).*?(?=\"status\"|$)", "$1 "))
        .isEqualTo("201 403 403 ");
  }

  @Test
  void aListOfMoreThanTheReadableKeysIsRefused() {
    assertThat(status("GET", "/v1/kv?prefix=app/x", "Authorization", "Bearer reader"))
        .isEqualTo(200);
    assertThat(status("GET", "/v1/kv?prefix=ap", "Authorization", "Bearer reader")).isEqualTo(403);
    assertThat(status("GET", "/v1/kv", "Authorization", "Bearer reader")).isEqualTo(403);
  }

  @Test
  void alternativeSpellingsOfAPathDoNotBypassAuthorization() {
    for (String path :
        new String[] {
          "/v1/kv/app%2F..%2Fsecret", "/v1/kv//app/k", "/v1/kv/%61pp", "/v1/kv/App/k"
        }) {
      // ".." is not resolved, so the key is under app/
      int expected = path.contains("..") ? 404 : 403;
      assertThat(status("GET", path, "Authorization", "Bearer reader")).isEqualTo(expected);
    }
    assertThat(status("GET", "/v1/kv/app/k;x", "Authorization", "Bearer nobody")).isEqualTo(401);
    assertThat(status("GET", "/%61pi/status", "Authorization", "Bearer reader")).isEqualTo(403);
  }

  @Test
  void theDashboardsLoginNeedsItsCookieAndItsHeader() {
    HttpResponse<String> in =
        API.call(
            "POST", "/api/log-in", "{\"token\":\"observer\"}", "Content-Type", "application/json");
    String cookie = in.headers().firstValue("Set-Cookie").orElseThrow();
    assertThat(cookie).contains("HttpOnly", "SameSite=Strict");
    String login = in.headers().firstValue("X-Flotilla-Login").orElseThrow();
    String others =
        "a=b; flotilla-login-1=" + "A".repeat(43) + "; flotilla-login-2=; flotilla-login=!";
    String cookies = others + "; " + cookie.split(";", 2)[0];
    assertThat(status("GET", "/api/log-in", "Cookie", cookies)).isEqualTo(401);
    assertThat(status("GET", "/api/log-in", "X-Flotilla-Login", login)).isEqualTo(401);
    for (String wrong : List.of("observer", "A", "!", login + "AA")) {
      assertThat(status("GET", "/api/log-in", "Cookie", cookies, "X-Flotilla-Login", wrong))
          .isEqualTo(401);
    }
    HttpResponse<String> who =
        API.call("GET", "/api/log-in", "", "Cookie", cookies, "X-Flotilla-Login", login);
    assertThat(who.body())
        .isEqualTo(
            "{\"user\":\"observer\",\"level\":\"observe\",\"readable\":[],\"writable\":[],\"keyspaces\":[]}");
    assertThat(cookie).doesNotContain("Secure");
    HttpResponse<String> encrypted =
        API.call(
            "POST",
            "/api/log-in",
            "{\"token\":\"observer\"}",
            "Content-Type",
            "application/json",
            "Origin",
            "https://127.0.0.1:" + API.server.port());
    assertThat(encrypted.headers().firstValue("Set-Cookie").orElseThrow()).endsWith("; Secure");
  }

  @Test
  void theDashboardsStreamEndsWhenAccessIsRevoked() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), API.server.port())) {
      socket.setSoTimeout(10_000);
      socket
          .getOutputStream()
          .write(
              "GET /api/events HTTP/1.1\r\nHost: x\r\nConnection: close\r\nAuthorization: Bearer observer\r\n\r\n"
                  .getBytes(StandardCharsets.US_ASCII));
      BufferedReader in =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      assertThat(in.readLine()).contains("200");
      ACCESS.set(TestAccess.table().toBuilder().clearUsers().build());
      API.operator
          .services()
          .watch()
          .publishEvent(Kind.STEP_DOWN, Severity.INFO, "g1", "n1", "after the revocation");
      assertThat(in.lines()).noneMatch(line -> line.contains("after the revocation"));
    } finally {
      ACCESS.set(TestAccess.table());
    }
  }

  @Test
  void aCookieAloneIsNoToken() {
    assertThat(status("GET", "/api/status", "Cookie", "flotilla-token=observer")).isEqualTo(401);
  }

  @Test
  void aChangeOfTheRulesHoldsForTheNextRequestOfAnOpenConnection() {
    String[] reader = {"Authorization", "Bearer reader"};
    assertThat(status("GET", "/v1/kv?prefix=app/", reader)).isEqualTo(200);
    ACCESS.set(TestAccess.table().toBuilder().clearRoles().build());
    assertThat(status("GET", "/v1/kv?prefix=app/", reader)).isEqualTo(403);
    ACCESS.set(TestAccess.table().toBuilder().clearUsers().build());
    assertThat(status("GET", "/v1/kv?prefix=app/", reader)).isEqualTo(401);
    ACCESS.set(TestAccess.table());
  }

  private static int status(String method, String path, String... headers) {
    return API.call(method, path, "", headers).statusCode();
  }
}
