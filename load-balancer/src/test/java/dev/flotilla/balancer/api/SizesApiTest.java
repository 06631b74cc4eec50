package dev.flotilla.balancer.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.SizeSums;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class SizesApiTest {
  private static final FakeKv KV = new FakeKv(1);
  private static final TestAccess ACCESS = new TestAccess();
  private static final TestApi API = TestApi.guarded(KV, ACCESS);

  @BeforeEach
  void fill() {
    KV.reset();
    KV.seen.clear();
    ACCESS.set(TestAccess.table());
    put("app/a:1".getBytes(UTF_8), 3, 0);
    put("app/a:2".getBytes(UTF_8), 13, 60_000);
    put("app/b".getBytes(UTF_8), 0, 0);
    put("secret:x".getBytes(UTF_8), 92, 0);
    put("top".getBytes(UTF_8), 1, 0);
    put(new byte[] {-1, '/', -1}, 0, 0);
  }

  private static void put(byte[] key, int bytes, long ttlMillis) {
    KV.execute(Writes.put(key, new byte[bytes], Conditions.NONE, ttlMillis), CallOptions.DEFAULT)
        .join();
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private static HttpResponse<String> get(String user, String query) {
    return API.call("GET", "/api/sizes" + query, "", "Authorization", "Bearer " + user);
  }

  private static JsonNode json(String text) {
    return JsonMapper.shared().readTree(text.replace('\'', '"'));
  }

  @Test
  void theRowsAddUpToTheTotal() {
    assertThat(json(get("admin", "?limit=2&largest=2").body()))
        .isEqualTo(
            json(
                """
                {'prefix':'','keys':6,'bytes':142,'keysWithTtl':1,'restricted':false,
                 'folders':[{'prefix':'secret:','keys':1,'bytes':100,'keysWithTtl':0,'exact':true},
                            {'prefix':'app/','keys':3,'bytes':35,'keysWithTtl':1,'exact':true}],
                 'otherFolders':{'keys':1,'bytes':3,'keysWithTtl':0},
                 'direct':{'keys':1,'bytes':4,'keysWithTtl':0},
                 'largest':[{'key':'secret:x','type':'string','bytes':100},
                            {'key':'app/a:2','type':'string','bytes':20}]}
                """));
  }

  @Test
  void depthAndRangeChooseTheFolders() {
    assertThat(
            json(get("admin", "?depth=2&start=app/a:2&end=b").body()).findValuesAsString("prefix"))
        .containsExactly("", "app/a:", "app/");
    assertThat(get("admin", "?prefix=%FF").body())
        .contains("\"prefixBase64\":\"/y8=\"", "\"keyBase64\":\"/y//\"");
    assertThat(json(get("admin", "?start=b&end=a").body()).path("keys").asInt(-1)).isZero();
  }

  @Test
  void aUserLearnsNothingOfOtherKeys() {
    HttpResponse<String> own = get("reader", "");

    assertThat(own.body())
        .startsWith("{\"prefix\":\"\",\"keys\":3,\"bytes\":35,")
        .contains("\"restricted\":true")
        .doesNotContain("secret", "top", "Base64");
    assertThat(get("reader", "?prefix=app/").body()).contains("\"restricted\":false");
    assertThat(get("reader", "?prefix=secret").statusCode()).isEqualTo(403);
    assertThat(get("reader", "?prefix=absent").statusCode()).isEqualTo(403);
    assertThat(get("operator", "").statusCode()).isEqualTo(403);
  }

  @Test
  void aRightThatIsRevokedEndsTheCount() {
    KV.seen.clear();
    CompletableFuture<KvAnswer> step = KV.hold();
    CompletableFuture<HttpResponse<String>> response =
        CompletableFuture.supplyAsync(() -> get("reader", ""));
    Awaitility.await().pollInterval(Duration.ofMillis(5)).until(() -> !KV.seen.isEmpty());

    ACCESS.set(TestAccess.table().toBuilder().clearRoles().build());
    step.complete(new KvAnswer.KeySizes(1, 1, SizeSums.newBuilder().setSlotsDone(1).build()));

    assertThat(response.join().statusCode()).isEqualTo(403);
    assertThat(response.join().body()).contains("revoked");
  }

  @Test
  void withProgressTheLastLineIsTheResult() {
    HttpResponse<String> lines = get("admin", "?progress=true");

    assertThat(lines.headers().firstValue("Content-Type")).contains("application/x-ndjson");
    assertThat(lines.body()).endsWith(get("admin", "").body() + "\n");
  }

  @Test
  void wrongParametersAreRefused() {
    for (String query :
        List.of(
            "depth=17",
            "limit=0",
            "largest=-1",
            "largest=101",
            "limit=x",
            "prefx=a",
            "progress=maybe")) {
      assertThat(get("admin", "?" + query).statusCode()).as(query).isEqualTo(400);
    }
  }
}
