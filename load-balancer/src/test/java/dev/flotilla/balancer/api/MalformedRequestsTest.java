package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests as people write them by hand. */
final class MalformedRequestsTest {
  private static final TestApi API = new TestApi(new FakeKv(3), TestApi.LIMITS).started();
  private static final String[] JSON = {"Content-Type", "application/json"};

  /** Each route that takes JSON, and a field that it knows. */
  private static final Map<String, String> FIELDS =
      Map.of(
          "/v1/kv:batch", "\"ops\":[]",
          "/v1/kv:txn", "\"ops\":[]",
          "/api/write", "\"data\":\"d\"",
          "/api/groups", "\"name\":\"g4\"",
          "/api/step-down", "\"group\":\"g1\"",
          "/api/chaos", "\"node\":\"n1\"",
          "/api/access", "\"user\":\"u\"",
          "/api/log-in", "\"token\":\"t\"");

  @AfterAll
  static void close() {
    API.close();
  }

  @Test
  void malformedJsonIsNamedWithCauseAndPosition() {
    FIELDS.forEach((path, field) -> {
      assertThat(refusal(path, "{" + field + ",\n  }"))
          .contains("Unexpected character ('}'", "line 2, column 3");
      assertThat(refusal(path, "{\n" + field))
          .contains("Unexpected end-of-input", "line 2")
          .doesNotContain("Source", "Feature");
      assertThat(refusal(path, "{ // why\n" + field + "}"))
          .contains("comment", "line 1, column 3")
          .doesNotContain("Feature");
    });
  }

  @Test
  void noRefusalOfJsonNamesTheParsersSettings() {
    for (String value :
        List.of("NaN", "+1", "\u001e1", "\"cut", "[".repeat(600), "1".repeat(2_000))) {
      assertThat(refusal("/v1/kv:txn", "{\"ops\":[{\"key\":" + value))
          .doesNotContain("`", "Feature", "enabl", "VALUE_", "Constraints");
    }
    assertThat(refusal("/v1/kv:txn", "{\"ops\":[{\"delta\":NaN}]}"))
        .contains("NaN is not a number");
  }

  @Test
  void aTimeToLiveWithoutAUnitIsShownWithOne() {
    for (String ttl : List.of("3600", "\"3600\"")) {
      assertThat(
              refusal(
                  "/v1/kv:txn", "{\"ops\":[{\"op\":\"touch\",\"key\":\"a\",\"ttl\":" + ttl + "}]}"))
          .contains("3600s");
    }
  }

  @Test
  void aBodyInAnotherEncodingIsNamedWithItsFirstWrongByte() {
    byte[] latin1 = "{\n\"gr\u00fc\":1}".getBytes(StandardCharsets.ISO_8859_1);
    FIELDS
        .keySet()
        .forEach(path ->
            assertThat(
                    new String(
                        API.callBytes("POST", path, latin1, JSON).body(), StandardCharsets.UTF_8))
                .contains("not UTF-8", "0xfc", "line 2, column 4"));
  }

  private static String refusal(String path, String body) {
    HttpResponse<String> answer = API.call("POST", path, body, JSON);
    assertThat(answer.statusCode()).as(path).isEqualTo(400);
    return answer.body();
  }

  /** RFC 9112, section 3.2. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Host: a\r\nHost: a\r\n",
        "Host: localhost\r\nhost: evil.example\r\n",
        "Host: a, b\r\n",
        "Host: a/b\r\n",
        "Host: user@a\r\n",
        "Host: a:http\r\n",
        "Host: [::1\r\n",
        "Host: [evil.example]\r\n"
      })
  void aRequestNeedsExactlyOneValidHost(String hosts) {
    for (String path : new String[] {"/v1/kv/k", "/api/ring"}) {
      assertThat(API.raw("GET " + path + " HTTP/1.1\r\n" + hosts + "Connection: close\r\n\r\n"))
          .startsWith("HTTP/1.1 400")
          .contains("Host");
    }
  }

  @Test
  void aWholeUrlAsTheTargetOverridesTheHost() {
    String rest = " HTTP/1.1\r\nConnection: close\r\nHost: ";
    assertThat(API.raw("GET http://evil.example/livez" + rest + "localhost\r\n\r\n"))
        .startsWith("HTTP/1.1 421");
    assertThat(API.raw("GET http://localhost:1/livez" + rest + "evil.example\r\n\r\n"))
        .startsWith("HTTP/1.1 200");
    assertThat(API.raw("GET http://localhost?a=/livez" + rest + "localhost\r\n\r\n"))
        .contains("<title>Flotilla");
  }

  @Test
  void http10NeedsNoHost() {
    assertThat(API.raw("GET /livez HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200");
  }
}
