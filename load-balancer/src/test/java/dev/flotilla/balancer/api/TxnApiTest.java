package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests {@code POST /v1/kv:txn}. JSON is written with single quotes, which are replaced before
 * sending.
 */
final class TxnApiTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS);
  private static final String GET = "{'op':'get','key':'a'}";

  @BeforeEach
  void reset() {
    KV.reset();
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private static HttpResponse<String> txn(String... ops) {
    String body = "{'ops':[" + String.join(",", ops) + "]}";
    return API.call(
        "POST", "/v1/kv:txn", body.replace('\'', '"'), "Content-Type", "application/json");
  }

  private static JsonNode json(HttpResponse<String> response) {
    return JsonMapper.shared().readTree(response.body());
  }

  private static void assertRefused(HttpResponse<String> response, int status, int op, String why) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(json(response).path("op").asInt(-1)).isEqualTo(op);
    assertThat(json(response).path("outcome").asString()).isEqualTo("not_applied");
    assertThat(json(response).path("detail").asString())
        .startsWith("operation " + op)
        .contains(why);
  }

  @ParameterizedTest
  @CsvSource({
    "consistency=linearizable, 200",
    "consistency=stale, 400",
    "consistency=lease, 400",
    "ttl=1s, 400"
  })
  void noParameterIsIgnored(String query, int status) {
    String body = ("{'ops':[" + GET + "]}").replace('\'', '"');

    assertThat(
            API.call("POST", "/v1/kv:txn?" + query, body, "Content-Type", "application/json")
                .statusCode())
        .isEqualTo(status);
  }

  @Test
  void eachOperationHasItsResult() {
    HttpResponse<String> response =
        txn(
            "{'op':'check','key':'n','if_change_revision':0}",
            "{'op':'put','key_base64':'/w==','value_base64':'/g==','ttl':'2s'}",
            "{'op':'get','key_base64':'/w=='}",
            "{'op':'add','key':'n','delta':10,'if_change_revision':0}",
            "{'op':'delete','key':'n','return_value':true}",
            "{'op':'touch','key':'n','ttl':'1s'}",
            "{'op':'get','key':'n'}");

    assertThat(response.body().replaceAll("(revision\":)[1-9]\\d*", "$1R").replace('"', '\''))
        .isEqualTo(
            "{'results':[{'status':200},{'status':201,'revision':R,'expires_in':'2000ms','expires_in_millis':2000},"
                + "{'status':200,'revision':R,'change_revision':R,'value_base64':'/g==','expires_in':'2000ms','expires_in_millis':2000},"
                + "{'status':201,'revision':R,'sum':10},{'status':200,'revision':R,'value':'10'},"
                + "{'status':404,'revision':0},{'status':404,'change_revision':0}]}");
    assertThat(txn().body()).isEqualTo("{\"results\":[]}");
  }

  @Test
  void theNewFieldsReachTheRouterInOneRequest() {
    txn(
        "{'op':'put','key':'a','value':'1','keep_ttl':true,'if_change_revision':1}",
        "{'op':'get','key':'a','if_change_revision':2}",
        "{'op':'delete','key':'a','if_change_revision':3}",
        "{'op':'touch','key':'a','ttl':'1s','if_change_revision':4}",
        "{'op':'add','key':'a','delta':1,'if_change_revision':5}");

    assertThat(KV.seen).hasSize(1);
    assertThat(((KvRequest.Txn) KV.seen.getFirst()).ops().toString())
        .containsSubsequence("is: 1", "keep_ttl: true", "is: 2", "is: 3", "is: 4", "is: 5");
  }

  @Test
  void aFailedConditionIsNamedWithItsKey() {
    String put = "{'op':'put','key':'a','value':'5'}";

    assertRefused(
        txn(put, "{'op':'check','key':'a','if_absent':true}"),
        412,
        1,
        "(check 'a'): the key exists");
    assertRefused(
        txn(put, GET, "{'op':'add','key':'a','delta':-6,'min':0}"), 412, 2, "the counter is 5");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {'op':'put','key':'a','value':'1','tll':'1s'}                     | put has no field tll
          {'op':'delete','key':'a','keep_ttl':true}                         | delete has no field keep_ttl
          {'op':'swap','key':'a'}                                           | op is get, put
          {'op':'check','key':'a'}                                          | check needs a condition
          {'op':'check','key':'a','if_absent':false}                        | check needs a condition
          {'op':'check','key':'a','if_absent':true,'if_change_revision':0}  | one condition at most
          {'op':'get','key':'a','if_change_revision':-1}                    | 0 or more
          {'op':'get','key':''}                                             | the key is empty
          7                                                                 | to be an object
          """)
  void aWrongOperationIsNamedAndNothingIsSent(String op, String why) {
    assertRefused(txn(GET, op), 400, 1, why);
    assertThat(KV.seen).isEmpty();
  }

  @Test
  void whatIsTooLargeIsNamedAndNothingIsSent() {
    String megabyte = "{'op':'put','key':'a','value':'" + "v".repeat(1 << 20) + "'}";

    assertRefused(txn(Collections.nCopies(1_001, GET).toArray(String[]::new)), 413, 1_000, "1000");
    assertRefused(txn(megabyte, megabyte, megabyte, megabyte, megabyte), 413, 4, "4718592");
    assertRefused(txn(GET, megabyte.replace("v'}", "vv'}")), 413, 1, "value has");
    assertRefused(txn(GET, GET.replace("'a'", "'" + "k".repeat(5_000) + "'")), 413, 1, "key has");
    assertThat(KV.seen).isEmpty();
  }

  @Test
  void aSnapshotReturnsLargeValues() {
    String value = "v".repeat(100_000);
    API.call("PUT", "/v1/kv/a", value);

    assertThat(json(txn(GET, GET)).path("results").findValuesAsString("value"))
        .isEqualTo(List.of(value, value));
  }

  @Test
  void aFailureOfTheWholeTransactionNamesNoOperation() {
    KV.failWith(FailureCode.KEY_LOCKED, OutcomeCode.NOT_APPLIED);

    JsonNode problem = json(txn(GET));

    assertThat(problem.path("status").asInt()).isEqualTo(503);
    assertThat(problem.path("code").asString()).isEqualTo("KEY_LOCKED");
    assertThat(problem.has("op")).isFalse();
  }

  @Test
  void aRefusedRepeatSaysThatAnEarlierAttemptIsStillOpen() {
    String put = "{\"ops\":[{\"op\":\"put\",\"key\":\"a\",\"value\":\"1\"}]}";
    String[] headers = {
      "Content-Type", "application/json", "X-Client-Id", "ann", "X-Request-Seq", "1"
    };

    KV.failWith(FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
    assertThat(API.call("POST", "/v1/kv:txn", put, headers).body()).contains("earlier attempt");
    KV.failWith(FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
    assertThat(API.call("PUT", "/v1/kv/a", "1", headers).body()).contains("earlier attempt");
    KV.failWith(FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
    assertThat(txn(GET).body()).contains("NO_LEADER").doesNotContain("earlier attempt");
  }

  @Test
  void aPlainReadHasTheChangeRevisionThatACheckTakes() {
    API.call("PUT", "/v1/kv/a", "1");
    String seen =
        API.call("HEAD", "/v1/kv/a", "")
            .headers()
            .firstValue("X-Flotilla-Change-Revision")
            .orElseThrow();
    String check = "{'op':'check','key':'a','if_change_revision':" + seen + "}";
    assertThat(txn(check).statusCode()).isEqualTo(200);

    API.call("PUT", "/v1/kv/a", "2");

    assertRefused(txn(check), 412, 0, "the key has changed");
  }
}
