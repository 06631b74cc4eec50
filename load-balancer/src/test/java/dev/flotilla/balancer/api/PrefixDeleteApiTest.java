package dev.flotilla.balancer.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.proto.access.v1.AccessTable;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class PrefixDeleteApiTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS).started();

  @BeforeEach
  void fill() {
    KV.reset();
    List.of("a", "a0", "b").forEach(PrefixDeleteApiTest::put);
    for (int i = 0; i < 2_500; i++) {
      put("a/" + i);
    }
  }

  private static void put(String key) {
    KvRequest put = Writes.put(key.getBytes(UTF_8), new byte[1], Conditions.NONE, 0);
    KV.execute(put, CallOptions.DEFAULT).join();
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private static HttpResponse<String> delete(String query, String... headers) {
    return API.call("DELETE", "/v1/kv" + query, "", headers);
  }

  @Test
  void oneRequestDeletesAllKeysOfThePrefixAndNoOthers() {
    assertThat(delete("?prefix=a/").body()).isEqualTo("{\"deleted\":2500,\"cursor\":null}");
    assertThat(delete("?prefix=a/").body()).isEqualTo("{\"deleted\":0,\"cursor\":null}");
    assertThat(delete("?all=true").body()).isEqualTo("{\"deleted\":3,\"cursor\":null}");
  }

  @Test
  void withALimitTheCallerDeletesInPagesByCursor() {
    long deleted = 0;
    for (String cursor = ""; cursor != null; ) {
      JsonNode step = JsonMapper.shared().readTree(delete("?prefix=a/&limit=700" + cursor).body());
      assertThat(step.path("deleted").asLong()).isLessThanOrEqualTo(700);
      deleted += step.path("deleted").asLong();
      cursor = step.path("cursor").isNull() ? null : "&cursor=" + step.path("cursor").asString();
    }
    assertThat(deleted).isEqualTo(2_500);
  }

  @Test
  void anUnclearRequestDeletesNothing() {
    for (String query :
        List.of(
            "",
            "?prefix=",
            "?all=false",
            "?all=no",
            "?all=maybe",
            "?prefix=a&all=true",
            "?prefx=a")) {
      assertThat(delete(query).statusCode()).as(query).isEqualTo(400);
    }
    assertThat(delete("?prefix=a", "If-Match", "\"1\"").statusCode()).isEqualTo(400);
    assertThat(delete("?prefix=a", "X-Client-Id", "c", "X-Request-Seq", "1").statusCode())
        .isEqualTo(400);
    assertThat(KV.seen).noneMatch(request -> request.op() == Op.of(CommandOperation.DELETE));
  }

  @Test
  void aFailureBeforeTheFirstDeleteHasNoEffect() {
    KV.failWith(CommandOperation.DELETE, FailureCode.NO_LEADER, OutcomeCode.NOT_APPLIED);
    HttpResponse<String> failed = delete("?prefix=a/");
    assertThat(failed.statusCode()).isEqualTo(503);
    assertThat(failed.body()).contains("not_applied");
  }

  @Test
  void aDeleteThatGetsNoMemoryIsRecorded() {
    int memoryBytes = 64 << 20;
    AdmissionLimits limits =
        new AdmissionLimits(
            4_096, 1 << 20, MemoryPlan.forHeap(4 * memoryBytes), Duration.ofMillis(1));
    try (TestApi api = new TestApi(KV, limits);
        Permit other = api.gate.newUncountedPermit(api.gate.connect("other"))) {
      other.adjustReservation(0, memoryBytes);
      assertFailureIsRecorded(api, 429, "OVERLOADED");
    }
  }

  @Test
  void aDeleteWhoseStepThrowsIsRecorded() {
    KV.throwOn(CommandOperation.DELETE);
    assertFailureIsRecorded(API, 500, "INTERNAL");
  }

  private static void assertFailureIsRecorded(TestApi api, int status, String error) {
    List<String> recorded = new CopyOnWriteArrayList<>();
    api.gate.recorder().addListener(ended -> recorded.add(ended.command() + " " + ended.error()));
    assertThat(api.call("DELETE", "/v1/kv?prefix=a/", "", "X-Timeout", "5s").statusCode())
        .isEqualTo(status);
    assertThat(recorded).containsExactly("delete_prefix " + error);
  }

  @Test
  void aRoleIsDeniedMassDeletionOnlyOnceTheUpgradeIsFinalized() {
    FakeKv kv = new FakeKv(3);
    AtomicReference<AccessTable> table = new AtomicReference<>(TestAccess.table());
    AccessSource source =
        new AccessSource() {
          @Override
          public AccessRules current() {
            return new AccessRules(table.get());
          }

          @Override
          public CompletableFuture<AccessTable> change(UnaryOperator<AccessTable> change) {
            return CompletableFuture.completedFuture(table.updateAndGet(change));
          }
        };
    try (TestApi api = TestApi.guarded(kv, source)) {
      assertThat(deleteAsWriter(api)).isEqualTo(200);
      assertThat(changeWriter(api, "deny-mass-deletion")).contains("enabled");
      assertThat(deleteAsWriter(api)).isEqualTo(403);
      assertThat(changeWriter(api, "allow-mass-deletion")).contains("enabled");
      assertThat(deleteAsWriter(api)).isEqualTo(200);
      Awaitility.await()
          .untilAsserted(() ->
              assertThat(api.audit)
                  .filteredOn(line -> line.contains("writer@127.0.0.1 began a delete by prefix"))
                  .hasSize(2));
    }
  }

  private static String changeWriter(TestApi api, String action) {
    String body = "{\"action\":\"" + action + "\",\"role\":\"writer\"}";
    return api.call(
            "POST",
            "/api/access",
            body,
            "Authorization",
            "Bearer admin",
            "Content-Type",
            "application/json")
        .body();
  }

  private static int deleteAsWriter(TestApi api) {
    return api.call("DELETE", "/v1/kv?prefix=app/", "", "Authorization", "Bearer writer")
        .statusCode();
  }
}
