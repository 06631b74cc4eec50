package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.common.operation.CommandOperation;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class StatusApiTest {
  private static final FakeKv KV = new FakeKv(3);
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
  void livezReportsThatTheBalancerIsLive() {
    HttpResponse<String> live = API.call("GET", "/livez", "");
    assertThat(live.statusCode()).isEqualTo(200);
    assertThat(live.body()).isEqualTo("{\"live\":true}");
  }

  @Test
  void readyMeansThatEveryGroupHasALeaderThatAnswers() {
    HttpResponse<String> ready = API.call("GET", "/readyz", "");
    assertThat(ready.statusCode()).isEqualTo(200);
    assertThat(ready.body()).startsWith("{\"ready\":true,").endsWith("\"lacking\":[]}");
    KV.loseLeader(1);
    KV.loseLeader(3);
    HttpResponse<String> unready = API.call("GET", "/readyz", "");
    assertThat(unready.statusCode()).isEqualTo(503);
    assertThat(unready.body())
        .isEqualTo(
            "{\"ready\":false,\"groups\":[{\"group\":\"g1\",\"ready\":false},"
                + "{\"group\":\"g2\",\"ready\":true},{\"group\":\"g3\",\"ready\":false}],"
                + "\"causes\":[],\"lacking\":[\"g1\",\"g3\"]}");
  }

  @Test
  void statusNamesGroupsLeadersAndMembers() {
    KV.loseLeader(2);
    String status = API.call("GET", "/api/status", "").body();
    assertThat(status)
        .startsWith("{\"clusterId\":\"test\",\"ringEpoch\":3,\"slots\":16384,\"groups\":[")
        .contains("{\"id\":1,\"name\":\"g1\",\"leader\":\"127.0.0.1:7002\",\"leaderNode\":\"n2\",")
        .contains("\"term\":7,\"size\":3,\"slots\":" + KV.slots().slotCount(1) + ",")
        .contains("{\"id\":1,\"node\":\"n1\",\"address\":\"127.0.0.1:7001\",\"leader\":false}")
        .contains("{\"id\":2,\"node\":\"n2\",\"address\":\"127.0.0.1:7002\",\"leader\":true}")
        .contains("{\"id\":2,\"name\":\"g2\",\"leader\":null,\"leaderNode\":null,")
        .doesNotContain("clusterSize");
  }

  @Test
  void aClusterOfOneGroupIsAlsoShownWithoutGroups() {
    try (TestApi single = new TestApi(new FakeKv(1), TestApi.LIMITS)) {
      assertThat(single.call("GET", "/api/status", "").body())
          .contains(
              "],\"findings\":[],\"leader\":\"n2\",\"clusterSize\":3,\"nodes\":[{\"id\":1,\"node\":\"n1\",");
    }
  }

  @Test
  void aGroupWithoutSlotsIsShownWithItsKind() {
    FakeKv kv = new FakeKv(1).withEtcd();
    try (TestApi api = new TestApi(kv, TestApi.LIMITS)) {
      assertThat(api.call("GET", "/api/status", "").body())
          .contains("\"slots\":16384,\"kind\":\"kv\"")
          .contains("{\"id\":9,\"name\":\"etcd\",")
          .contains("\"slots\":0,\"kind\":\"mvcc\"")
          .contains("],\"leader\":\"n2\",\"clusterSize\":3,");
      assertThat(api.call("GET", "/api/ring", "").body())
          .contains("\"groups\":[{\"id\":1,\"name\":\"g1\"}]");
      assertThat(api.call("GET", "/readyz", "").body())
          .contains("{\"group\":\"etcd\",\"ready\":true}");
      kv.failWith(CommandOperation.TICK, FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
      assertThat(api.call("GET", "/readyz", "").body()).endsWith("\"lacking\":[\"etcd\"]}");
    }
  }

  @Test
  void malformedAndOversizedRequestsAreCountedAsRefused() {
    try (TestApi api = new TestApi(new FakeKv(1), TestApi.LIMITS)) {
      api.raw("\u0000\u0001 nonsense\r\n\r\n");
      api.raw("GET /livez HTTP/1.1\r\nHost: x\r\nX: " + "x".repeat(100_000) + "\r\n\r\n");
      api.formBody("key=a&request=NONSENSE%7Ca");
      api.call("PUT", "/v1/kv/a", "x".repeat((1 << 20) + 1));
      api.call("GET", "/v1/kv/absent", "");
      assertThat(api.call("GET", "/metrics", "").body())
          .contains("flotilla_balancer_refused_total{status=\"400\"} 2.0")
          .contains("flotilla_balancer_refused_total{status=\"431\"} 1.0")
          .contains("flotilla_balancer_refused_total{status=\"413\"} 1.0")
          .doesNotContain("flotilla_balancer_refused_total{status=\"404\"}");
    }
  }

  @Test
  void metricsAreServedAsPrometheusText() {
    HttpResponse<String> metrics = API.call("GET", "/metrics", "");
    assertThat(metrics.headers().firstValue("Content-Type").orElse("")).startsWith("text/plain");
    assertThat(metrics.body())
        .contains("flotilla_balancer_requests_total{group=\"g1\",op=\"get\",outcome=\"applied\"}")
        .contains("flotilla_balancer_request_duration_seconds_bucket{op=\"put\",le=\"0.001\"}")
        .contains("flotilla_balancer_leader_cache_hits_total{group=\"g1\"}")
        .contains("flotilla_balancer_redirects_total{group=\"g1\"}")
        .contains("flotilla_balancer_retries_total{group=\"g1\",reason=\"node_lost\"}")
        .contains("flotilla_balancer_in_flight");
  }

  @Test
  void theStatusShowsMoveProgressOnceMetadataIsLoaded() {
    try (TestApi api = new TestApi(new FakeKv(3), TestApi.LIMITS)) {
      assertThat(api.call("GET", "/api/status", "").body()).doesNotContain("progress");
      assertThat(api.call("DELETE", "/api/groups/g2", "").statusCode()).isEqualTo(200);
      api.operator.services().watch().updateMetadata(api.operator.meta.state.rawEntries());
      JsonNode status = JsonMapper.shared().readTree(api.call("GET", "/api/status", "").body());
      assertThat(status.at("/groups/1/state").asString()).isEqualTo("draining");
      assertThat(status.at("/groups/1/wantedSlots").asInt()).isZero();
      assertThat(status.at("/progress/slotsLeft").asInt())
          .isPositive()
          .isEqualTo(status.at("/groups/1/slots").asInt());
    }
  }
}
