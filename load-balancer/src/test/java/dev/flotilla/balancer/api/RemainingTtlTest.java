package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.request.KvRequest;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests how the API keeps and reports a key's expiry. The fake's clock stands still. */
final class RemainingTtlTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS);
  private static final String REMAINING = "expires_in_millis";
  private static final String ADD = "{'op':'add','key':'n','delta':1,'max':2,'ttl':'5m'}";

  @BeforeEach
  void reset() {
    KV.reset();
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private static JsonNode json(HttpResponse<String> response) {
    return JsonMapper.shared().readTree(response.body());
  }

  private static JsonNode post(String route, String... ops) {
    String body = ("{'ops':[" + String.join(",", ops) + "]}").replace('\'', '"');
    return json(API.call("POST", "/v1/kv:" + route, body, "Content-Type", "application/json"));
  }

  private static String header(String method, String path) {
    return API.call(method, path, "").headers().firstValue("X-Flotilla-Expires-In").orElse("none");
  }

  private static List<Long> remaining(JsonNode results) {
    return results.path("results").valueStream().map(r -> r.path(REMAINING).asLong(-1)).toList();
  }

  @Test
  void putKeepsTheTtlOnRequest() {
    assertThat(header("PUT", "/v1/kv/s?keep_ttl=true&ttl=30s")).isEqualTo("30000ms");
    assertThat(header("PUT", "/v1/kv/s?keep_ttl=true&ttl=1h")).isEqualTo("30000ms");
    API.call("PUT", "/v1/kv/s?keep_ttl=true", "v", "If-Match", "*");
    assertThat(header("HEAD", "/v1/kv/s")).isEqualTo("30000ms");

    API.call("PUT", "/v1/kv/s?keep_ttl=false", "v");
    assertThat(header("HEAD", "/v1/kv/s")).isEqualTo("none");
    assertThat(API.call("PUT", "/v1/kv/s?keep_ttl=maybe", "v").statusCode()).isEqualTo(400);
  }

  @Test
  void batchKeepsTheTtlOnRequest() {
    API.call("PUT", "/v1/kv/old?ttl=30s", "1");

    assertThat(
            remaining(
                post(
                    "batch",
                    "{'op':'put','key':'old','value':'2','keep_ttl':true,'ttl':'1m'}",
                    "{'op':'put','key':'new','value':'2','keep_ttl':true,'ttl':'1m'}")))
        .containsExactly(30_000L, 60_000L);
  }

  @Test
  void transactionReportsTheRemainingTtl() {
    API.call("POST", "/v1/kv/n?add=1&ttl=1m", "");

    assertThat(
            remaining(
                post(
                    "txn",
                    ADD,
                    ADD.replace("'n'", "'new'"),
                    "{'op':'get','key':'n'}",
                    "{'op':'put','key':'a','value':'1'}",
                    "{'op':'touch','key':'a','ttl':'2s'}")))
        .containsExactly(60_000L, 300_000L, 60_000L, -1L, 2_000L);

    JsonNode rejected = post("txn", ADD.replace("'n'", "'new'"), ADD);
    assertThat(rejected.path("code").asString()).isEqualTo("OUT_OF_BOUNDS");
    assertThat(rejected.path("op").asInt()).isOne();
    assertThat(rejected.path(REMAINING).asLong()).isEqualTo(60_000);
  }

  @Test
  void transactionReadsEachKeyOnceAndSurvivesFailedReads() {
    String[] adds =
        IntStream.range(0, 300)
            .mapToObj(i -> "{'op':'add','key':'n" + i % 100 + "','delta':1,'ttl':'1s'}")
            .toArray(String[]::new);

    assertThat(remaining(post("txn", adds))).isEqualTo(Collections.nCopies(300, 1_000L));
    assertThat(KV.seen).filteredOn(KvRequest.Read.class::isInstance).hasSize(100);

    List.of(1, 2, 3).forEach(KV::loseLeader);
    assertThat(remaining(post("txn", adds))).isEqualTo(Collections.nCopies(300, -1L));
  }

  @Test
  void problemsHaveTheRemainingTtl() {
    API.call("POST", "/v1/kv/n?add=1&ttl=1m", "");

    assertThat(
            List.of(
                API.call("POST", "/v1/kv/n?add=1&max=1&ttl=5m", ""),
                API.call("PUT", "/v1/kv/n?ttl=5m", "v", "If-None-Match", "*"),
                API.call("GET", "/v1/kv/n", "", "If-Match", "\"9999\"")))
        .extracting(response -> json(response).path(REMAINING).asLong())
        .containsOnly(60_000L);
  }
}
