package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the dashboard's static files and its API. */
final class OperatorApiTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS).started();
  private static final String[] JSON = {"Content-Type", WebResponse.JSON};

  @BeforeEach
  void forget() {
    KV.reset();
    API.operator.transferSucceeds = true;
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private static HttpResponse<String> post(String path, String body, String... headers) {
    return API.call("POST", path, body, headers.length == 0 ? JSON : headers);
  }

  @Test
  void theRingIsRunLengthEncodedAndCoversEverySlot() {
    String ring = API.call("GET", "/api/ring", "").body();
    assertThat(ring)
        .startsWith("{\"epoch\":3,\"slots\":16384,\"groups\":[{\"id\":1,\"name\":\"g1\"},")
        .endsWith("]]}");
    String runs = ring.substring(ring.indexOf("\"runs\":[[") + 9, ring.length() - 3);
    int slot = 0;
    for (String run : runs.split("],\\[")) {
      int comma = run.indexOf(',');
      int group = Integer.parseInt(run.substring(comma + 1));
      assertThat(KV.slots().groupOf(slot)).isEqualTo(group);
      slot += Integer.parseInt(run.substring(0, comma));
    }
    assertThat(slot).isEqualTo(Slots.COUNT);
  }

  @Test
  void aKeyIsLocated() {
    String body = API.call("GET", "/api/locate?key=a%20b", "").body();
    int group = KV.slots().groupOf(Slots.of("a b".getBytes(StandardCharsets.UTF_8)));
    assertThat(body)
        .startsWith("{\"key\":\"a b\",\"slot\":")
        .contains("\"group\":\"g" + group + "\"");
    assertThat(API.call("GET", "/api/locate", "").statusCode()).isEqualTo(400);
  }

  @Test
  void healthCommitsAnEntryInEveryGroup() {
    HttpResponse<String> healthy = post("/api/health", "");
    assertThat(healthy.statusCode()).isEqualTo(200);
    assertThat(healthy.body()).contains("{\"group\":\"g3\",\"ok\":true").endsWith("true}");
    assertThat(KV.seen)
        .containsExactly(
            new KvRequest.WriteProbe(1), new KvRequest.WriteProbe(2), new KvRequest.WriteProbe(3));
    KV.failWith(FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
    HttpResponse<String> sick = post("/api/health", "");
    assertThat(sick.statusCode()).isEqualTo(503);
    assertThat(sick.body()).contains("\"message\":\"it was asked to fail\"").endsWith("false}");
  }

  private static HttpResponse<String> append(TestApi api, String data) {
    return api.call("POST", "/api/write", "{\"data\":\"" + data + "\"}", JSON);
  }

  private static String record(long id) {
    return "/v1/kv/records%2F" + String.format("%020d", id);
  }

  @Test
  void recordsAreNumberedWithoutGapsOverAllBalancers() {
    FakeKv kv = new FakeKv(3);
    try (TestApi here = new TestApi(kv, TestApi.LIMITS);
        TestApi there = new TestApi(kv, TestApi.LIMITS)) {
      assertThat(append(here, "a").body())
          .startsWith("{\"success\":true,\"entryId\":1,\"leader\":\"n");
      assertThat(append(there, "b").body()).contains("\"entryId\":2,");
      assertThat(append(there, "c").body()).contains("\"entryId\":3,");
      assertThat(append(here, "d").body()).contains("\"entryId\":4,");
      assertThat(here.call("GET", record(3), "").body())
          .isEqualTo("{\"data\":\"c\",\"source\":\"\"}");
    }
  }

  @Test
  void theNumberOfADeletedRecordIsNotUsedAgain() {
    FakeKv kv = new FakeKv(3);
    try (TestApi api = new TestApi(kv, TestApi.LIMITS)) {
      for (int id = 1; id <= 5; id++) {
        append(api, "a");
      }
      for (int id : new int[] {1, 2, 5}) {
        assertThat(api.call("DELETE", record(id), "").statusCode()).isEqualTo(204);
      }
      assertThat(append(api, "b").body()).contains("\"entryId\":6,");
      api.call("DELETE", record(6), "");
    }
    try (TestApi restarted = new TestApi(kv, TestApi.LIMITS)) {
      assertThat(append(restarted, "c").body()).contains("\"entryId\":7,");
    }
  }

  @Test
  void recordsOfFormat1HaveNoCounterAndAreContinued() {
    try (TestApi api = new TestApi(new FakeKv(3), TestApi.LIMITS)) {
      for (int id = 1; id <= 100; id++) {
        api.call("PUT", record(id), "old");
      }
      assertThat(append(api, "a").body()).contains("\"entryId\":101,");
      assertThat(append(api, "b").body()).contains("\"entryId\":102,");
    }
  }

  @Test
  void aRefusedRecordLeavesNoGap() {
    FakeKv kv = new FakeKv(3);
    try (TestApi api = new TestApi(kv, TestApi.LIMITS)) {
      append(api, "a");
      kv.failWith(CommandOperation.PUT, FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
      assertThat(append(api, "b").statusCode()).isEqualTo(503);
      kv.answerAgain();
      assertThat(append(api, "c").body()).contains("\"entryId\":2,");
    }
  }

  @Test
  void aRecordWithoutAnAnswerKeepsItsNumber() {
    FakeKv kv = new FakeKv(3);
    try (TestApi api = new TestApi(kv, TestApi.LIMITS)) {
      append(api, "a");
      kv.failWith(CommandOperation.PUT, FailureCode.TIMEOUT, OutcomeCode.UNKNOWN);
      HttpResponse<String> lost = append(api, "b");
      assertThat(lost.statusCode()).isEqualTo(504);
      assertThat(lost.body()).contains("\"outcome\":\"unknown\"");
      kv.answerAgain();
      assertThat(append(api, "c").body()).contains("\"entryId\":3,");
    }
  }

  @Test
  void anAppendSkipsARecordKeyThatAlreadyExists() {
    FakeKv kv = new FakeKv(3);
    try (TestApi api = new TestApi(kv, TestApi.LIMITS)) {
      api.call("PUT", record(1), "theirs");
      assertThat(append(api, "mine").body()).contains("\"entryId\":2,");
      assertThat(api.call("GET", record(1), "").body()).isEqualTo("theirs");
    }
  }

  @Test
  void anInvalidRecordBodyIsABadRequest() {
    for (String body :
        List.of(
            "",
            "{}",
            "[]",
            "null",
            "{\"data\":1}",
            "{\"data\":\"a\",\"x\":\"y\"}",
            "{\"data\":\"a\",\"data\":\"b\"}",
            "{\"data\":\"a\"}x",
            "{\"data\":\"a\"}{}",
            "{\"data\":\"a\"",
            "{\"data\":" + "[".repeat(100_000))) {
      assertThat(post("/api/write", body).statusCode()).as(body).isEqualTo(400);
    }
    assertThat(KV.seen).isEmpty();
  }

  @Test
  void aLeaderIsAskedToTransferLeadership() {
    assertThat(post("/api/step-down", "{\"group\":\"g1\"}").body())
        .isEqualTo(
            "{\"group\":\"g1\",\"done\":true,\"leader\":\"n3\","
                + "\"message\":\"n2 transferred g1 to n3\"}");
    API.operator.transferSucceeds = false;
    assertThat(post("/api/step-down", "{\"group\":\"g1\"}").statusCode()).isEqualTo(503);
    assertThat(post("/api/step-down", "{\"group\":\"g9\"}").statusCode()).isEqualTo(404);
    KV.loseLeader(2);
    assertThat(post("/api/step-down", "{\"group\":\"g2\"}").statusCode()).isEqualTo(409);
  }

  @Test
  void crossSiteRequestsToStepDownAreRefused() {
    String body = "{\"group\":\"g1\"}";
    assertThat(
            post(
                    "/api/step-down",
                    body,
                    "Content-Type",
                    WebResponse.JSON,
                    "Origin",
                    "http://evil.test")
                .statusCode())
        .isEqualTo(403);
    assertThat(
            post(
                    "/api/step-down",
                    body,
                    "Content-Type",
                    WebResponse.JSON,
                    "Sec-Fetch-Site",
                    "cross-site")
                .statusCode())
        .isEqualTo(403);
    assertThat(post("/api/step-down", body, "Content-Type", "text/plain").statusCode())
        .isEqualTo(415);
    assertThat(
            post(
                    "/api/step-down",
                    body,
                    "Content-Type",
                    WebResponse.JSON,
                    "Origin",
                    "http://127.0.0.1:" + API.server.port())
                .statusCode())
        .isEqualTo(200);
  }

  @Test
  void faultsAreInjectedOnlyWhenEnabled() {
    assertThat(post("/api/chaos", "{\"action\":\"kill\",\"node\":\"n1\"}").body())
        .contains("\"message\":\"n1 was told to kill\"");
    assertThat(post("/api/chaos", "{\"action\":\"kill\",\"node\":\"n99\"}").statusCode())
        .isEqualTo(409);
    assertThat(post("/api/chaos", "{\"action\":\"burn\",\"node\":\"n1\"}").statusCode())
        .isEqualTo(400);
    try (TestApi withoutChaos = TestApi.withoutChaos(new FakeKv(1))) {
      assertThat(
              withoutChaos
                  .call("POST", "/api/chaos", "{\"action\":\"kill\",\"node\":\"n1\"}", JSON)
                  .statusCode())
          .isEqualTo(404);
    }
  }

  @Test
  void theEventStreamSendsTheClusterSnapshotAndTheFeed() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), API.server.port())) {
      socket.setSoTimeout(10_000);
      socket
          .getOutputStream()
          .write("GET /api/events HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      BufferedReader in =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      List<String> lines = new ArrayList<>();
      String line = in.readLine();
      while (line != null && !line.startsWith("data: {\"at\":")) {
        lines.add(line);
        line = in.readLine();
      }
      assertThat(lines)
          .contains("Content-Type: text/event-stream", "event: cluster")
          .anyMatch(text -> text.contains("n2 leads g1 in term 7"));
      assertThat(line)
          .contains(
              "\"clusterId\":\"test\"", "\"leader\":\"n2\"", "\"quorum\":true", "\"chaos\":true");
    }
  }

  @Test
  void thePageAndItsPartsAreServedAndNothingElseIs() {
    HttpResponse<String> page = API.call("GET", "/", "");
    assertThat(page.statusCode()).isEqualTo(200);
    assertThat(page.headers().firstValue("Content-Type")).contains("text/html;charset=utf-8");
    assertThat(page.headers().firstValue("Content-Security-Policy").orElse(""))
        .startsWith("default-src 'self'");
    String etag = page.headers().firstValue("ETag").orElseThrow();
    assertThat(API.call("GET", "/", "", "If-None-Match", etag).statusCode()).isEqualTo(304);
    assertThat(API.call("GET", "/ui/style.css", "").statusCode()).isEqualTo(200);
    assertThat(API.call("GET", "/ui/../http/openapi.yaml", "").statusCode()).isNotEqualTo(200);
    assertThat(API.call("GET", "/ui/none.js", "").statusCode()).isEqualTo(404);
  }
}
