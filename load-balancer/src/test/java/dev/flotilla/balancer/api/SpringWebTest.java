package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Tests the integration of Spring with the balancer's HTTP connections. */
final class SpringWebTest {
  private static final String[] JSON = {"Content-Type", "application/json"};
  private static final TestApi API = new TestApi(new FakeKv(3), TestApi.LIMITS).started();

  @AfterAll
  static void close() {
    API.close();
  }

  @Test
  void writesAndProbesAreAnsweredBeforeTheContextRuns() {
    try (TestApi api = new TestApi(new FakeKv(3), TestApi.LIMITS)) {
      String batch = "{\"ops\":[{\"op\":\"put\",\"key\":\"b\",\"value\":\"v\"}]}";
      assertThat(
              List.of(
                  api.form("k", "SET|k|v"),
                  api.call("PUT", "/v1/kv/k", "v"),
                  api.call("POST", "/v1/kv:batch", batch, JSON),
                  api.call("POST", "/api/write", "{\"data\":\"d\"}", JSON),
                  api.call("GET", "/v1/layout", ""),
                  api.call("GET", "/livez", ""),
                  api.call("GET", "/readyz", "")))
          .allMatch(answer -> answer.statusCode() == 200);
      assertThat(api.web.isRunning()).isFalse();
      assertThat(api.web.serves("/readyz")).isFalse();

      assertThat(api.call("GET", "/api/ring", "").statusCode()).isEqualTo(200);
      assertThat(api.web.isRunning()).isTrue();
      assertThat(api.web.serves("/readyz")).isTrue();
      assertThat(api.web.serves("/v1/kv/k")).isFalse();
    }
  }

  @Test
  void everyResponseHasTheFlotillaGroupHeader() {
    for (String endpoint : API.web.endpoints()) {
      String[] words = endpoint.split(" ");
      boolean endless = words[1].equals("/api/events") || words[1].endsWith(":watch");
      HttpResponse<String> answer =
          API.call(endless ? "HEAD" : words[0], words[1].replaceAll("\\{.*}", "kv.js"), "");
      assertThat(answer.headers().firstValue("X-Flotilla-Group")).as(endpoint).isPresent();
    }
    assertThat(API.call("GET", "/v1/identify", "").headers().firstValue("X-Flotilla-Group"))
        .contains("none");
  }

  @Test
  void oneConnectionCarriesBothKindsOfRequestsInOrder() {
    String answers =
        API.raw(
            "POST /api/chaos HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n"
                + "Content-Length: 29\r\n\r\n{\"action\":\"heal\",\"node\":\"n1\"}"
                + "PUT /v1/kv/both HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nok"
                + "POST /nothing HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nno"
                + "GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    assertThat(answers)
        .containsSubsequence("n1 was told to heal", "HTTP/1.1 201", "NO_SUCH_PATH", "\"live\"");
  }

  @Test
  void aBodyThatIsTooLargeIsRefusedBeforeItIsSent() {
    assertThat(
            API.raw(
                "POST /api/chaos HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n"
                    + "Content-Length: 5000\r\n\r\n"))
        .startsWith("HTTP/1.1 413")
        .contains("application/problem+json", "not_applied");
  }

  @Test
  void acceptRangeAndUnescapedCharactersChangeNoStatus() {
    HttpResponse<String> ring = API.call("GET", "/api/ring", "", "Accept", "text/html");
    assertThat(ring.statusCode()).isEqualTo(200);
    assertThat(ring.headers().firstValue("Content-Type")).contains("application/json");
    assertThat(API.call("GET", "/ui/kv.js", "", "Range", "bytes=0-1").statusCode()).isEqualTo(200);
    assertThat(API.raw("GET /api/locate?key={a|b} HTTP/1.0\r\n\r\n")).contains("\"{a|b}\"");
    assertThat(API.raw("GET /api/locate?key=% HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 400");
    assertThat(API.raw("GET /api/%zz HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 404");
    assertThat(API.raw("GET api/ring HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 404");
  }

  @Test
  void anUnsupportedMethodGets405WithAnAllowHeader() {
    HttpResponse<String> refused = API.call("PUT", "/api/log-in", "");
    assertThat(refused.statusCode()).isEqualTo(405);
    assertThat(refused.headers().firstValue("Allow")).contains("GET, POST, DELETE");
    assertThat(API.call("OPTIONS", "/api/status", "").statusCode()).isEqualTo(204);
  }

  @Test
  void filesHaveTheirTypesAndHeadHasTheirLength() {
    assertThat(type("/ui/kv.js")).isEqualTo("text/javascript;charset=utf-8");
    assertThat(type("/ui/vendor/uPlot.min.css")).isEqualTo("text/css;charset=utf-8");
    assertThat(type("/ui/runbook.md")).isEqualTo("text/plain;charset=utf-8");
    assertThat(type("/ui/vendor/LICENSE")).isEqualTo("text/plain;charset=utf-8");
    assertThat(type("/openapi.yaml")).isEqualTo("application/yaml");
    assertThat(API.call("GET", "/ui/vendor", "").statusCode()).isEqualTo(404);
    for (String path : List.of("/", "/api/ring")) {
      assertThat(API.call("HEAD", path, "").headers().firstValueAsLong("Content-Length"))
          .hasValue(API.callBytes("GET", path, new byte[0]).body().length);
    }
  }

  private static String type(String path) {
    return API.call("GET", path, "").headers().firstValue("Content-Type").orElseThrow();
  }
}
