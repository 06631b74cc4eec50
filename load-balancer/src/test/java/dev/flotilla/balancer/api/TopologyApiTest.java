package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.state.ClusterState;
import java.net.http.HttpResponse;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** {@code /api/groups} and {@code /api/nodes}, over the real operations. */
final class TopologyApiTest {
  private static final TestApi API = new TestApi(new FakeKv(3), TestApi.LIMITS).started();
  private static final FakeMeta META = API.operator.meta;
  private static final ClusterState FOUNDED = META.state;

  @BeforeEach
  void reset() {
    META.state = FOUNDED;
    META.readFailure = null;
    META.commitFailure = null;
  }

  @AfterAll
  static void close() {
    API.close();
  }

  private static HttpResponse<String> call(String method, String path, String body) {
    return API.call(method, path, body.replace('\'', '"'), "Content-Type", "application/json");
  }

  private static JsonNode json(int status, String method, String path, String body) {
    HttpResponse<String> answer = call(method, path, body);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
    return JsonMapper.shared().readTree(answer.body());
  }

  @Test
  void anAddedGroupIsListedWithItsProgressAndAudited() {
    String group = "{'name':'g4','weight':2,'nodes':['n1','n4','n7']}";
    JsonNode added = json(200, "POST", "/api/groups", group);
    assertThat(added.path("changed").asBoolean()).isTrue();
    assertThat(added.path("nodes").toString()).isEqualTo("[\"n1\",\"n4\",\"n7\"]");

    JsonNode listed = json(200, "GET", "/api/groups", "");
    assertThat(listed.at("/groups/3/name").asString()).isEqualTo("g4");
    assertThat(listed.at("/groups/3/weight").asInt()).isEqualTo(2);
    assertThat(listed.at("/progress/done").asBoolean()).isFalse();
    assertThat(listed.at("/progress/slotsLeft").asInt())
        .isPositive()
        .isEqualTo(added.path("slots").asInt());
    assertThat(json(200, "POST", "/api/groups", group).path("changed").asBoolean()).isFalse();
    await().until(() -> API.audit.stream().anyMatch(line -> line.contains("Add g4 on n1, n4, n7")));
  }

  @Test
  void aQuotaIsSetListedWithItsUseAndRemoved() {
    String path = "/api/quotas?prefix=cache/";
    String limit = "{'bytes':5000000000,'evict':true}";
    assertThat(json(200, "PUT", path + "&dry-run=true", limit).path("changed").asBoolean())
        .isFalse();
    assertThat(json(200, "GET", "/api/quotas", "").path("quotas")).isEmpty();

    assertThat(json(200, "PUT", path, limit).path("changed").asBoolean()).isTrue();
    assertThat(json(200, "PUT", path, limit).path("changed").asBoolean()).isFalse();

    assertThat(json(200, "GET", "/api/quotas", "").at("/quotas/0").toString().replace('"', '\''))
        .isEqualTo(
            "{'prefix':'cache/','limitBytes':5000000000,'evicts':true,'usedBytes':300,'keys':6,"
                + "'evictedKeys':0,'refusedWrites':0,'full':false,'counting':false,'silentGroups':[],"
                + "'onlyVolatile':false,'persistentBytes':0,'allowanceBytes':0}");
    json(400, "PUT", path, "{'bytes':1,'evict':true,'evictVolatile':true}");
    assertThat(
            json(200, "PUT", path, "{'bytes':1,'evictVolatile':true}")
                .at("/quotas/0/onlyVolatile")
                .asBoolean())
        .isTrue();
    json(409, "PUT", path + "pages/", limit);
    assertThat(json(200, "DELETE", path, "").path("quotas")).isEmpty();
    json(404, "DELETE", path, "");
    await().until(() -> API.audit.stream().anyMatch(line -> line.contains("quota remove cache/")));
  }

  @Test
  void raisingTheValueLimitIsIdempotentAndLoweringItIsRefused() {
    String two = "{'valueBytes':2097152}";
    json(200, "PUT", "/api/limits?dry-run=true", two);
    json(400, "PUT", "/api/limits", "{'valueBytes':4194305}");
    json(400, "PUT", "/api/limits", "{}");
    json(409, "PUT", "/api/limits", "{'valueBytes':1000}");
    assertThat(META.state).isSameAs(FOUNDED);

    assertThat(json(200, "PUT", "/api/limits", two).path("changed").asBoolean()).isTrue();
    assertThat(json(200, "PUT", "/api/limits", two).path("changed").asBoolean()).isFalse();
    json(409, "PUT", "/api/limits", "{'valueBytes':2097151}");

    assertThat(json(200, "GET", "/api/limits", "").toString().replace('"', '\''))
        .endsWith("'valueBytes':1048576,'wantedValueBytes':2097152,'fileValueBytes':1048576}");
    await().until(() -> API.audit.stream().anyMatch(line -> line.contains("limits raise")));
  }

  @Test
  void aQuotaNeedsItsPrefixAndAWholeLimit() {
    json(400, "PUT", "/api/quotas", "{'bytes':1}");
    json(400, "PUT", "/api/quotas?prefix=%FF", "{'bytes':1}");
    for (String body :
        new String[] {"{}", "{'bytes':0}", "{'bytes':'1GiB'}", "{'bytes':1,'evict':'yes'}"}) {
      json(400, "PUT", "/api/quotas?prefix=a", body);
    }
    assertThat(META.state).isSameAs(FOUNDED);
  }

  @Test
  void aDryRunChangesNothing() {
    for (String[] change :
        new String[][] {
          {"POST", "/api/groups", "{'name':'g4'}"},
          {"PUT", "/api/groups/g1/weight", "{'weight':3}"},
          {"DELETE", "/api/groups/g2", ""},
          {"DELETE", "/api/nodes/n1", ""},
          {"POST", "/api/nodes/n1/pause", ""},
          {"POST", "/api/placement", "{'dead-after':'1m'}"},
          {"POST", "/api/placement/pause", ""},
          {"PUT", "/api/placement/pinned/g1", ""}
        }) {
      JsonNode result = json(200, change[0], change[1] + "?dry-run=true", change[2]);
      assertThat(result.path("dryRun").asBoolean()).isTrue();
      assertThat(json(200, change[0], change[1] + "?dry-run=1", change[2])).isEqualTo(result);
      // A misspelt dry run must not be taken for the real thing.
      for (String query : new String[] {"?dryrun=true", "?dry-run", "?dry-run=ture"}) {
        json(400, change[0], change[1] + query, change[2]);
      }
      assertThat(META.state).isSameAs(FOUNDED);
    }
  }

  @Test
  void removingANodeDrainsItAndResumeReactivatesIt() {
    json(200, "DELETE", "/api/nodes/n1", "");
    assertThat(json(200, "GET", "/api/nodes", "").at("/nodes/0/state").asString())
        .isEqualTo("draining");
    json(200, "POST", "/api/nodes/n1/resume", "");
    assertThat(json(200, "GET", "/api/nodes", "").at("/nodes/0/state").asString())
        .isEqualTo("active");
  }

  @Test
  void thePlannerIsPausedAndSetAndThatIsAudited() {
    assertThat(json(200, "POST", "/api/placement/pause", "").path("changed").asBoolean()).isTrue();
    assertThat(json(200, "POST", "/api/placement/pause", "").path("changed").asBoolean()).isFalse();
    json(200, "POST", "/api/placement", "{'dead-after':'5m','max-moves':2}");
    json(200, "PUT", "/api/placement/pinned/g2", "");

    JsonNode placement = json(200, "GET", "/api/placement", "");
    assertThat(placement.path("paused").asBoolean()).isTrue();
    assertThat(placement.at("/settings/dead-after").asString()).isEqualTo("5m");
    assertThat(placement.at("/settings/max-moves").asString()).isEqualTo("2");
    assertThat(placement.path("pinned").toString()).isEqualTo("[\"g2\"]");
    for (String text :
        new String[] {"placement pause", "placement set dead-after=5m max-moves=2"}) {
      await().until(() -> API.audit.stream().anyMatch(line -> line.contains(text)));
    }
  }

  /** Any node may run the planner, also one of release 0.3 during an upgrade. */
  @Test
  void settingsAreStoredInTheFormThatEveryReleaseReads() {
    json(
        200,
        "POST",
        "/api/placement",
        "{'dead-after':'1d','cooldown':'1h30m','min-uptime':'60s','target-timeout':'1.5s',"
            + "'paused':'YES','balance-bytes':'off','min-uneven-bytes':'1.5GB'}");

    JsonNode settings = json(200, "GET", "/api/placement", "").path("settings");
    Map.of(
            "dead-after",
            "24h",
            "cooldown",
            "90m",
            "min-uptime",
            "60s",
            "target-timeout",
            "1500ms",
            "paused",
            "true",
            "balance-bytes",
            "false",
            "min-uneven-bytes",
            "1536MiB")
        .forEach(
            (key, stored) -> assertThat(settings.path(key).asString()).as(key).isEqualTo(stored));
  }

  @Test
  void oneWrongSettingRefusesThemAll() {
    for (String[] wrong :
        new String[][] {
          {"{}", "Name a setting"},
          {"{'cooldown':'1m','dead-after':'10'}", "dead-after: expected a duration"},
          {"{'dead-after':'0s'}", "expected a duration"},
          {"{'dead-after':'999999999999h'}", "at most a year"},
          {"{'dead-after':'1M'}", "found \"1M\"; M may mean months"},
          {"{'min-uneven-bytes':'1000000000000001B'}", "expected a size"},
          {"{'max-disk-percent':101}", "from 1 to 100"},
          {"{'paused':'maybe'}", "true or false"},
          {"{'cooldown':['1m']}", "must be a string"},
          {"{'dead-afer':'1m'}", "dead-afer"}
        }) {
      assertThat(json(400, "POST", "/api/placement", wrong[0]).path("detail").asString())
          .contains(wrong[1]);
    }
    assertThat(META.state).isSameAs(FOUNDED);
  }

  @Test
  void aRefusalNamesItsReason() {
    json(200, "DELETE", "/api/groups/g1", "");
    json(200, "DELETE", "/api/groups/g2", "");
    JsonNode refused = json(409, "DELETE", "/api/groups/g3", "");
    assertThat(refused.path("detail").asString()).contains("last group");
    assertThat(refused.path("outcome").asString()).isEqualTo("not_applied");
    json(404, "DELETE", "/api/groups/g9", "");
    await().until(() -> API.audit.stream().anyMatch(line -> line.contains("last group")));
  }

  @Test
  void aWrongBodyIsRefusedAndNamed() {
    for (String[] wrong :
        new String[][] {
          {"{}", "name is missing"},
          {"[]", "JSON object"},
          {"", "JSON object"},
          {"{'name':4}", "name must be a string"},
          {"{'name':'g4','weight':'2'}", "weight must be a whole number"},
          {"{'name':'g4','weight':2.5}", "weight must be a whole number"},
          {"{'name':'g4','weight':4294967297}", "weight must be a whole number"},
          {"{'name':'g4','nodes':'n1'}", "nodes must be a list"},
          {"{'name':'g4','wieght':2}", "no field wieght"},
          {"{'name':'g4','name':'g5'}", "JSON"},
          {"{'name':'g4'}{}", "JSON"},
          {"{'name':'g4','kind':'sql'}", "kv or mvcc"}
        }) {
      assertThat(json(400, "POST", "/api/groups", wrong[0]).path("detail").asString())
          .contains(wrong[1]);
    }
    assertThat(META.state).isSameAs(FOUNDED);
  }

  @Test
  void withoutMetaTheAnswerSaysWhetherTheChangeMayBeStored() {
    META.commitFailure = new MetaException(true, "no answer in time");
    assertThat(json(503, "DELETE", "/api/groups/g1", "").path("outcome").asString())
        .isEqualTo("unknown");
    META.readFailure = new MetaException(false, "no leader");
    assertThat(json(503, "DELETE", "/api/groups/g1", "").path("outcome").asString())
        .isEqualTo("not_applied");
  }
}
