package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class BatchApiTest {
  private static final FakeKv KV = new FakeKv(1);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS).started();

  @BeforeEach
  void forget() {
    KV.reset();
  }

  @AfterAll
  static void close() {
    API.close();
  }

  @Test
  void eachOperationIsAnsweredAsItWouldHaveBeenAlone() {
    API.call("PUT", "/v1/kv/there", "old");
    String revision =
        API.call("HEAD", "/v1/kv/there", "").headers().firstValue("X-Flotilla-Revision").get();
    long base = Long.parseLong(revision);
    HttpResponse<String> answer =
        batch(
            """
            {"ops":[
              {"op":"put","key":"new","value":"ü"},
              {"op":"put","key":"there","value":"x","ttl":"5m"},
              {"op":"get","key":"new"},
              {"op":"put","key_base64":"/w==","value_base64":"/w=="},
              {"op":"get","key_base64":"/w=="},
              {"op":"put","key":"new","value":"y","if_absent":true},
              {"op":"put","key":"new","value":"z","if_revision":%d},
              {"op":"delete","key":"there","if_present":true},
              {"op":"delete","key":"there"},
              {"op":"get","key":"there"}
            ]}
            """
                .formatted(base + 1));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    String head = ",\"outcome\":\"applied\",\"group\":\"g1\"";
    assertThat(answer.body())
        .isEqualTo(
            "{\"results\":["
                + ("{\"status\":201" + head + ",\"revision\":" + (base + 1) + "},")
                + ("{\"status\":200" + head + ",\"revision\":" + (base + 2))
                + ",\"expires_in_millis\":300000},"
                + ("{\"status\":200" + head + ",\"revision\":" + (base + 1))
                + (",\"change_revision\":" + (base + 1) + ",\"value\":\"ü\"},")
                + ("{\"status\":201" + head + ",\"revision\":" + (base + 3) + "},")
                + ("{\"status\":200" + head + ",\"revision\":" + (base + 3))
                + (",\"change_revision\":" + (base + 3) + ",\"value_base64\":\"/w==\"},")
                + "{\"status\":412,\"outcome\":\"not_applied\",\"group\":\"g1\","
                + "\"code\":\"PRECONDITION_FAILED\",\"retryable\":false,"
                + ("\"detail\":\"the key's revision is " + (base + 1) + "\"},")
                + ("{\"status\":200" + head + ",\"revision\":" + (base + 4) + "},")
                + ("{\"status\":204" + head + ",\"revision\":" + (base + 5) + "},")
                + ("{\"status\":404" + head + ",\"revision\":0},")
                + ("{\"status\":404" + head + "}")
                + "]}");
  }

  @Test
  void countersAndTouchesFitIntoABatch() {
    API.call("PUT", "/v1/kv/job", "todo");
    assertThat(
            batch(
                    """
                    {"ops":[
                      {"op":"add","key":"n","delta":5,"max":6,"ttl":"1m"},
                      {"op":"add","key":"n","delta":2,"max":6},
                      {"op":"touch","key":"job","ttl":"1m"},
                      {"op":"touch","key":"job","ttl":"1m","return_value":true},
                      {"op":"delete","key":"job","return_value":true},
                      {"op":"touch","key":"job","ttl":"1m"}
                    ]}
                    """)
                .body()
                .replaceAll("\"(outcome|group|code|detail)\":\"[^\"]*\",?", "")
                .replaceAll("\"revision\":\\d+,?", ""))
        .isEqualTo(
            "{\"results\":[{\"status\":201,\"sum\":5,\"expires_in_millis\":60000},"
                + "{\"status\":412,\"retryable\":false,},"
                + "{\"status\":204,\"expires_in_millis\":60000},"
                + "{\"status\":200,\"value\":\"todo\",\"expires_in_millis\":60000},"
                + "{\"status\":200,\"value\":\"todo\"},{\"status\":404,}]}");
  }

  @Test
  void operationsOfACallerTakeConsecutiveNumbers() {
    API.call(
        "POST",
        "/v1/kv:batch",
        "{\"ops\":[{\"op\":\"put\",\"key\":\"a\",\"value\":\"\"},"
            + "{\"op\":\"put\",\"key\":\"b\",\"value\":\"\"}]}",
        "Content-Type",
        "application/json",
        "X-Client-Id",
        "me",
        "X-Request-Seq",
        "10");
    assertThat(KV.lastOptions.identity().seq()).isEqualTo(11);
  }

  @Test
  void oneFailureLeavesTheOthersAlone() {
    KV.failWith(FailureCode.TIMEOUT, OutcomeCode.UNKNOWN);
    HttpResponse<String> answer = batch("{\"ops\":[{\"op\":\"delete\",\"key\":\"a\"}]}");
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.body())
        .contains("\"status\":504,\"outcome\":\"unknown\"")
        .contains("\"code\":\"TIMEOUT\",\"retryable\":true");
  }

  /**
   * Each such write is a separate request to its group, which limits the requests of all callers
   * together.
   */
  @Test
  void writesThatCannotShareCommandsStartFewAtATime() {
    batch(operations(300));
    assertThat(KV.startedTogether).containsExactly(300);

    List<Double> inFlight = new CopyOnWriteArrayList<>();
    KV.onExecute =
        () -> inFlight.add(API.registry.get("flotilla_balancer_in_flight").gauge().value());
    API.call(
        "POST",
        "/v1/kv:batch",
        operations(300),
        "Content-Type",
        "application/json",
        "X-Client-Id",
        "loader",
        "X-Request-Seq",
        "1");
    // The previous request may still count.
    assertThat(Collections.max(inFlight)).as("with the caller's numbers").isBetween(128.0, 129.0);
  }

  @Test
  void aThousandOperationsFitAndNotOneMore() {
    assertThat(batch(operations(1_000)).statusCode()).isEqualTo(200);
    assertThat(KV.seen).hasSize(1_000);
    KV.reset();
    assertThat(batch(operations(1_001)).statusCode()).isEqualTo(413);
    assertThat(KV.seen).isEmpty();
    assertThat(batch("{\"ops\":[]}").body()).isEqualTo("{\"results\":[]}");
  }

  @Test
  void writesReachTheRouterTogetherAsFarAsTheCallersShareAllows() {
    AdmissionLimits limits =
        new AdmissionLimits(4_096, 1 << 20, MemoryPlan.forHeap(256 << 20), Duration.ofSeconds(5));
    try (TestApi api = new TestApi(KV, limits)) {
      api.gate
          .memory()
          .open(Account.OPERATIONS)
          .resize(limits.memory().limit(Account.OPERATIONS) / 2);
      api.call("POST", "/v1/kv:batch", operations(150), "Content-Type", "application/json");
    }
    assertThat(KV.startedTogether).containsExactly(65, 65, 20);
  }

  @Test
  void aThousandOperationsFitWithAllTheirFields() {
    String put =
        """
        {"op":"put","key":"k","value":"","ttl":"1s","if_revision":1,"if_absent":false,"if_present":false}
        """;
    assertThat(batch("{\"ops\":[" + (put + ",").repeat(999) + put + "]}").statusCode())
        .isEqualTo(200);
  }

  @Test
  void oneInvalidOperationRefusesTheWholeBatch() {
    String good = "{\"op\":\"put\",\"key\":\"a\",\"value\":\"1\"},";
    for (String wrong :
        new String[] {
          "{\"op\":\"get\"}",
          "{\"key\":\"a\"}",
          "{\"op\":\"move\",\"key\":\"a\"}",
          "{\"op\":\"get\",\"key\":\"\"}",
          "{\"op\":\"get\",\"key\":7}",
          "{\"op\":\"get\",\"key_base64\":\"!\"}",
          "{\"op\":\"get\",\"key\":\"a\",\"value\":\"b\"}",
          "{\"op\":\"put\",\"key\":\"a\"}",
          "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\",\"ttl\":\"soon\"}",
          "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\",\"if_absent\":1}",
          "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\",\"if_absent\":true,\"if_present\":true}",
          "{\"op\":\"delete\",\"key\":\"a\",\"if_absent\":true}",
          "{\"op\":\"get\",\"key\":\"a\",\"extra\":1}",
          "{\"op\":\"add\",\"key\":\"a\"}",
          "{\"op\":\"add\",\"key\":\"a\",\"delta\":1.5}",
          "{\"op\":\"touch\",\"key\":\"a\"}",
          // An unpaired surrogate would be encoded as a question mark, giving a different key.
          "{\"op\":\"put\",\"key\":\"a\\ud83d\",\"value\":\"b\"}",
          "{\"op\":\"put\",\"key\":\"a\",\"value\":\"\\ude00\"}",
          "{\"op\":\"put\",\"key\":\"a\",\"key\":\"b\",\"value\":\"c\"}",
          "{\"op\":\"put\",\"key\":\"a\",\"key_base64\":\"YQ==\",\"value\":\"c\"}",
          "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\",\"return_value\":true}",
          "{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\",\"ttl_base64\":\"MXM=\"}",
          "{\"op\":\"delete\",\"key\":\"a\",\"if_revision\":1,\"if_present\":true}",
          "{\"op\":\"add\",\"key\":\"a\",\"delta\":9223372036854775808}",
          "{\"op\":\"get\",\"key\":[" + "0,".repeat(100_000) + "0]}",
          "7"
        }) {
      HttpResponse<String> answer = batch("{\"ops\":[" + good + wrong + "]}");
      assertThat(answer.statusCode()).as(wrong + " " + answer.body()).isEqualTo(400);
    }
    for (String wrong :
        new String[] {
          "",
          "[]",
          "{}",
          "{\"ops\":{}}",
          "{\"ops\":[]",
          "{\"x\":[]}",
          "{\"ops\":[]}}",
          "{\"ops\":[],\"y\":1}",
          "[".repeat(1_000)
        }) {
      assertThat(batch(wrong).statusCode()).as(wrong).isEqualTo(400);
    }
    assertThat(KV.seen).isEmpty();
  }

  @Test
  void aBatchIsJsonOfABoundedSize() {
    assertThat(API.call("POST", "/v1/kv:batch", "{}", "Content-Type", "text/plain").statusCode())
        .isEqualTo(415);
    assertThat(batch(" ".repeat((8 << 20) + 1)).statusCode()).isEqualTo(413);
    assertThat(
            batch("{\"ops\":[{\"op\":\"get\",\"key\":\"" + "k".repeat(4_097) + "\"}]}")
                .statusCode())
        .isEqualTo(413);
  }

  @Test
  void aBatchGoesOnOneByOneWhileItsCallerHasTooManyOperationsInFlight() {
    AdmissionLimits limits =
        new AdmissionLimits(4_096, 1 << 20, MemoryPlan.forHeap(256 << 20), Duration.ofSeconds(5));
    try (TestApi narrow = new TestApi(KV, limits)) {
      TestGates.fillOperationMemory(narrow.gate);
      String results =
          narrow
              .call("POST", "/v1/kv:batch", operations(200), "Content-Type", "application/json")
              .body();
      assertThat(results.split("\"status\":201", -1)).as(results).hasSize(201);
    }
  }

  @Test
  void aBatchDoesNotReadFarAheadWhenValuesAreLarge() {
    API.call("PUT", "/v1/kv/large", "x".repeat(AdmissionControl.SMALL_BYTES + 1));
    KV.seen.clear();
    String get = "{\"op\":\"get\",\"key\":\"large\"},";
    assertThat(
            batch("{\"ops\":[" + get.repeat(99) + get.substring(0, get.length() - 1) + "]}")
                .statusCode())
        .isEqualTo(200);
    List<Boolean> large = KV.seen.stream().map(KvRequest::largeAnswer).toList();
    assertThat(large).hasSize(200);
    assertThat(large.indexOf(true)).as("reads before the first value").isLessThanOrEqualTo(16);
    assertThat(large.subList(100, 200)).as("one by one").doesNotContainSequence(false, false);
  }

  @Test
  void aCounterWithATimeToLiveSaysWhatIsLeftOfIt() {
    String add = "{\"ops\":[{\"op\":\"add\",\"key\":\"n\",\"delta\":1,\"max\":1,\"ttl\":\"1m\"}]}";

    assertThat(batch(add).body()).contains("\"status\":201", "\"expires_in_millis\":60000");
    assertThat(batch(add).body()).contains("\"status\":412", "\"expires_in_millis\":60000");
  }

  private static String operations(int count) {
    StringBuilder ops = new StringBuilder("{\"ops\":[");
    for (int i = 0; i < count; i++) {
      ops.append(i == 0 ? "" : ",")
          .append("{\"op\":\"put\",\"key\":\"k" + i + "\",\"value\":\"\"}");
    }
    return ops.append("]}").toString();
  }

  private static HttpResponse<String> batch(String body) {
    return API.call("POST", "/v1/kv:batch", body, "Content-Type", "application/json");
  }
}
