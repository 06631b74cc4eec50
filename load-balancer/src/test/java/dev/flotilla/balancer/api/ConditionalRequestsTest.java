package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** RFC 9110, section 13. In the tables, 'R' is the key's ETag and '0' one that it never had. */
final class ConditionalRequestsTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS);

  private String revision;

  @BeforeEach
  void writeAKey() {
    KV.reset();
    revision = API.call("PUT", "/v1/kv/k", "old").headers().firstValue("X-Flotilla-Revision").get();
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private int status(String method, String path, String ifMatch, String ifNoneMatch) {
    List<String> headers = new ArrayList<>();
    if (ifMatch != null) {
      headers.addAll(List.of("If-Match", tags(ifMatch)));
    }
    if (ifNoneMatch != null) {
      headers.addAll(List.of("If-None-Match", tags(ifNoneMatch)));
    }
    String body = method.equals("PUT") ? "new" : "";
    return API.call(method, path, body, headers.toArray(String[]::new)).statusCode();
  }

  private String tags(String text) {
    return text.replace('\'', '"').replace("R", revision);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          # If-Match      | If-None-Match | GET | write | PUT of an absent key
          'R'             |               | 200 | 2xx   | 412
          *               |               | 200 | 2xx   | 412
          '0'             |               | 412 | 412   | 412
          'other'         |               | 412 | 412   | 412
          ''              |               | 412 | 412   | 412
          W/'R'           |               | 412 | 412   | 412
          '0', 'R'        |               | 200 | 2xx   | 412
          'a,b', , 'R'    |               | 200 | 2xx   | 412
          W/'0', 'R'      |               | 200 | 2xx   | 412
          '0', '99999'    |               | 412 | 412   | 412
                          | *             | 304 | 412   | 201
                          | 'R'           | 304 | 412   | 201
                          | W/'R'         | 304 | 412   | 201
                          | '0', 'R'      | 304 | 412   | 201
                          | '0'           | 200 | 2xx   | 201
                          | 'other'       | 200 | 2xx   | 201
          *               | *             | 304 | 412   | 412
          *               | '0'           | 200 | 2xx   | 412
          'R'             | 'R'           | 304 | 412   | 412
          '0'             | 'R'           | 412 | 412   | 412
          """)
  void everyMethodEvaluatesItsConditions(
      String ifMatch, String ifNoneMatch, int read, String write, int create) {
    assertThat(status("GET", "/v1/kv/k", ifMatch, ifNoneMatch)).isEqualTo(read);
    assertThat(status("HEAD", "/v1/kv/k", ifMatch, ifNoneMatch)).isEqualTo(read);
    assertThat(status("GET", "/v1/kv/none", ifMatch, ifNoneMatch)).isEqualTo(404);
    boolean holds = write.equals("2xx");
    assertThat(status("POST", "/v1/kv/k?touch=1m", ifMatch, ifNoneMatch))
        .isEqualTo(holds ? 204 : 412);
    assertThat(status("PUT", "/v1/kv/k", ifMatch, ifNoneMatch)).isEqualTo(holds ? 200 : 412);
    assertThat(API.call("GET", "/v1/kv/k", "").body()).isEqualTo(holds ? "new" : "old");
    writeAKey();
    assertThat(status("DELETE", "/v1/kv/k", ifMatch, ifNoneMatch)).isEqualTo(holds ? 204 : 412);
    assertThat(API.call("GET", "/v1/kv/k", "").statusCode()).isEqualTo(holds ? 404 : 200);
    assertThat(status("DELETE", "/v1/kv/none", ifMatch, ifNoneMatch))
        .isEqualTo(create == 201 ? 404 : 412);
    assertThat(status("PUT", "/v1/kv/none", ifMatch, ifNoneMatch)).isEqualTo(create);
  }

  /**
   * A group rejects a different command that reuses a request identity, and returns the stored
   * response for an identical one.
   */
  @Test
  void eachAttemptHasAnIdentityOfItsOwnWhichARetryRepeats() {
    List<CallerIdentity> first = identities();
    assertThat(first).hasSize(2).doesNotHaveDuplicates().doesNotContainNull();
    assertThat(identities()).isEqualTo(first);
  }

  private static List<CallerIdentity> identities() {
    KV.identities.clear();
    String[] headers = {"If-None-Match", "\"0\"", "X-Client-Id", "c", "X-Request-Seq", "7"};
    assertThat(API.call("PUT", "/v1/kv/k", "new", headers).statusCode()).isEqualTo(200);
    return new ArrayList<>(KV.identities);
  }

  @Test
  void aRouteThatCannotEvaluateAConditionDoesNotWrite() {
    KV.reset();
    for (String name : List.of("If-Match", "If-None-Match")) {
      String[] headers = {name, "*", "Content-Type", "application/json"};
      String batch = "{\"ops\":[{\"op\":\"delete\",\"key\":\"k\"}]}";
      assertThat(
              List.of(
                  API.formBody("key=k&request=SET|k|v", name, "*"),
                  API.call("POST", "/v1/kv:batch", batch, headers),
                  API.call("POST", "/v1/kv:txn", batch, headers),
                  API.call("POST", "/api/write", "{\"data\":\"d\"}", headers),
                  API.call("POST", "/v1/kv/k?add=1", "", headers)))
          .extracting(HttpResponse::statusCode)
          .containsOnly(400);
    }
    assertThat(KV.seen).isEmpty();
  }
}
