package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.TestAccess;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the URLs of the dashboard's pages and the API that its key browser uses. */
final class DashboardApiTest {
  private static final TestApi API = TestApi.guarded(new FakeKv(1), new TestAccess());

  @AfterAll
  static void close() {
    API.close();
  }

  private static HttpResponse<String> get(String user, String path) {
    return API.call("GET", path, "", "Authorization", "Bearer " + user);
  }

  private static JsonNode json(String user, String path) {
    return JsonMapper.shared().readTree(get(user, path).body());
  }

  private static String decoded(JsonNode base64) {
    return new String(Base64.getDecoder().decode(base64.asString()), StandardCharsets.UTF_8);
  }

  @Test
  void everyPageHasAnAddressThatNeedsNoToken() {
    String page = API.call("GET", "/", "").body();
    List<String> names =
        List.of("groups", "nodes", "keys", "sizes", "etcd", "backups", "access", "events", "api");
    for (String name : names) {
      HttpResponse<String> answer = API.call("GET", "/ui/" + name + "?prefix=a", "");
      assertThat(answer.body()).as(name).isEqualTo(page).contains("href=\"/ui/" + name + "\"");
      assertThat(answer.headers().firstValue("Content-Type")).hasValue("text/html;charset=utf-8");
      assertThat(answer.headers().firstValue("Content-Security-Policy")).isPresent();
    }
    assertThat(API.call("GET", "/ui/api.html", "").body()).isEqualTo(page);
  }

  @Test
  void aUserLearnsItsLevelAndItsKeys() {
    JsonNode reader = json("reader", "/api/log-in");
    assertThat(reader.path("level").asString()).isEqualTo("user");
    assertThat(reader.path("writable")).isEmpty();
    assertThat(reader.path("readable")).hasSize(1);
    assertThat(decoded(reader.at("/readable/0/startBase64"))).isEqualTo("app/");
    assertThat(decoded(reader.at("/readable/0/endBase64"))).isEqualTo("app0");

    assertThat(json("admin", "/api/log-in").path("writable"))
        .hasToString("[{\"startBase64\":\"\",\"endBase64\":null}]");
  }

  @Test
  void elementsNeedTheRightToTheirKeyAndLongOnesAreCut() {
    for (String key : List.of("app/long", "other")) {
      API.call("PUT", "/v1/kv/" + key, "x".repeat(5_000), "Authorization", "Bearer admin");
    }

    JsonNode value = json("reader", "/api/elements?key=app/long").at("/elements/0/value");
    assertThat(decoded(value.path("base64"))).isEqualTo("x".repeat(1_024));
    assertThat(value.path("size").asInt()).isEqualTo(5_000);
    assertThat(get("reader", "/api/elements?key=other").statusCode()).isEqualTo(403);
    assertThat(get("reader", "/api/elements?key=absent").statusCode()).isEqualTo(403);
    for (String query : List.of("", "key=app/long&offset=-1", "key=app/long&limit=101")) {
      assertThat(get("admin", "/api/elements?" + query).statusCode()).as(query).isEqualTo(400);
    }
  }
}
