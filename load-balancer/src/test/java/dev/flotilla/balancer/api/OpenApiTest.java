package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.memory.MemoryPlan;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/**
 * Checks the OpenAPI document against the server: both must have the same endpoints and status
 * codes.
 */
final class OpenApiTest {
  private static final FakeKv KV = new FakeKv(3);
  private static final TestApi API = new TestApi(KV, TestApi.LIMITS).started();
  private static final Set<String> METHODS = Set.of("get", "put", "post", "delete", "head");

  private final Set<String> happened = new TreeSet<>();

  @AfterAll
  static void close() {
    API.close();
  }

  @Test
  void theSpecDescribesExactlyTheServedRoutes() {
    Set<String> described = new TreeSet<>();
    for (String operation : statuses()) {
      described.add(operation.substring(0, operation.lastIndexOf(' ')));
    }
    assertThat(served()).isEqualTo(described);
  }

  private static Set<String> served() {
    // OpenAPI path variables cannot contain a slash, so the subdirectory has a separate entry.
    return Stream.concat(API.web.endpoints().stream(), Stream.of("GET /ui/vendor/{asset}"))
        .map(endpoint -> endpoint.toLowerCase(Locale.ROOT))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Client generators do not support YAML merge keys, and name methods after the operation ids. */
  @Test
  void theSpecHasUniqueOperationIdsAndNoYamlMergeKeys() {
    String text = API.call("GET", "/openapi.yaml", "").body();
    assertThat(text).doesNotContain("<<:");
    List<String> ids = text.lines().filter(line -> line.contains(" operationId: ")).toList();
    assertThat(ids).doesNotHaveDuplicates().hasSameSizeAs(served());
  }

  @Test
  void everyDescribedStatusHappensAndNoOther() {
    forms();
    keys();
    lists();
    batches();
    transactions();
    exchanges();
    quotas();
    limits();
    operations();
    assertThat(happened).isEqualTo(statuses());
  }

  private void forms() {
    KV.reset();
    form("key=k&request=SET%7Ck%7Cv");
    form("key=k");
    form("key=" + "k".repeat(5_000) + "&request=GET%7C" + "k".repeat(5_000) + "%7C");
    failing(() -> form("key=k&request=GET%7Ck%7C"));
    failWith(FailureCode.SESSION_EXPIRED, () -> form("key=k&request=SET%7Ck%7Cv"));
  }

  private void keys() {
    KV.reset();
    String long_ = "/v1/kv/" + "k".repeat(5_000);
    kv("PUT", "/v1/kv/k");
    kv("PUT", "/v1/kv/k");
    kv("PUT", "/v1/kv/k", "If-None-Match", "*");
    for (String method : new String[] {"PUT", "GET", "HEAD", "DELETE"}) {
      kv(method, "/v1/kv/k?nonsense=1");
      kv(method, long_);
      failing(() -> kv(method, "/v1/kv/k"));
    }
    kv("GET", "/v1/kv/k");
    kv("HEAD", "/v1/kv/k");
    failWith(FailureCode.WRONG_TYPE, () -> kv("GET", "/v1/kv/k"));
    failWith(FailureCode.WRONG_TYPE, () -> kv("HEAD", "/v1/kv/k"));
    kv("GET", "/v1/kv/k", "If-Match", "\"0\"");
    kv("HEAD", "/v1/kv/k", "If-Match", "\"0\"");
    kv("GET", "/v1/kv/k", "If-None-Match", "*");
    kv("HEAD", "/v1/kv/k", "If-None-Match", "*");
    kv("DELETE", "/v1/kv/k", "If-Match", "\"0\"");
    kv("DELETE", "/v1/kv/k");
    kv("DELETE", "/v1/kv/k");
    kv("GET", "/v1/kv/k");
    kv("HEAD", "/v1/kv/k");
    failWith(FailureCode.SESSION_EXPIRED, () -> kv("PUT", "/v1/kv/k"));
    kv("POST", "/v1/kv/n?add=1");
    kv("POST", "/v1/kv/n?add=1");
    kv("POST", "/v1/kv/n?add=1&max=2");
    kv("POST", "/v1/kv/n");
    kv("POST", long_ + "?add=1");
    kv("POST", "/v1/kv/n?touch=1s");
    kv("POST", "/v1/kv/none?touch=1s");
    kv("DELETE", "/v1/kv/n?include=value");
    failing(() -> kv("POST", "/v1/kv/n?add=1"));
    failWith(FailureCode.NOT_A_NUMBER, () -> kv("POST", "/v1/kv/n?add=1"));
    failWith(FailureCode.SESSION_EXPIRED, () -> kv("DELETE", "/v1/kv/k"));
  }

  private void lists() {
    KV.reset();
    list("");
    list("?limit=0");
    list("?prefix=" + "k".repeat(5_000));
    failing(() -> list(""));
    deleteMany("?prefix=k");
    deleteMany("");
    deleteMany("?prefix=" + "k".repeat(5_000));
    failing(() -> deleteMany("?prefix=k"));
    for (String query : List.of("", "?depth=0", "?prefix=" + "k".repeat(5_000))) {
      note("get /api/sizes", API.call("GET", "/api/sizes" + query, ""));
    }
    failing(() -> note("get /api/sizes", API.call("GET", "/api/sizes", "")));
    // The response stream never ends, so FlotillaClientTest covers this status.
    happened.add("get /v1/kv:watch 200");
    note("get /v1/kv:watch", API.call("GET", "/v1/kv:watch?key=a&prefix=b", ""));
  }

  private void batches() {
    KV.reset();
    batch("{\"ops\":[]}", WebResponse.JSON);
    batch("{}", WebResponse.JSON);
    batch("{}", "text/plain");
    batch(" ".repeat((8 << 20) + 1), WebResponse.JSON);
    overloaded("/v1/kv:batch");
  }

  private void transactions() {
    KV.reset();
    String check = "{\"ops\":[{\"op\":\"check\",\"key\":\"k\",\"if_present\":true}]}";
    txn("{\"ops\":[]}", WebResponse.JSON);
    txn(check, WebResponse.JSON);
    txn("{}", WebResponse.JSON);
    txn("{}", "text/plain");
    txn(check.replace("\"k\"", "\"" + "k".repeat(5_000) + "\""), WebResponse.JSON);
    failing(() -> txn(check, WebResponse.JSON));
    failWith(FailureCode.SESSION_EXPIRED, () -> txn(check, WebResponse.JSON));
  }

  private void limits() {
    note("get /api/limits", API.call("GET", "/api/limits", ""));
    for (int bytes : List.of(0, 1, ValueLimits.MAX_BYTES)) {
      String body = "{\"valueBytes\":" + bytes + "}";
      note(
          "put /api/limits",
          API.call("PUT", "/api/limits?dry-run=true", body, "Content-Type", WebResponse.JSON));
    }
  }

  private void quotas() {
    KV.reset();
    note("get /api/quotas", API.call("GET", "/api/quotas", ""));
    for (String method : List.of("PUT", "DELETE")) {
      for (String query : List.of("", "?prefix=a", "?prefix=ab")) {
        String body = method.equals("PUT") ? "{\"bytes\":1}" : "";
        note(
            method.toLowerCase(Locale.ROOT) + " /api/quotas",
            API.call(method, "/api/quotas" + query, body, "Content-Type", WebResponse.JSON));
      }
    }
    String put = "{\"ops\":[{\"op\":\"put\",\"key\":\"k\",\"value\":\"v\"}]}";
    List.<Runnable>of(
            () -> form("key=k&request=SET%7Ck%7Cv"),
            () -> kv("PUT", "/v1/kv/k"),
            () -> kv("POST", "/v1/kv/n?add=1"),
            () -> txn(put, WebResponse.JSON),
            () -> note("post /api/write", post("/api/write", "{\"data\":\"d\"}")))
        .forEach(write -> failWith(FailureCode.QUOTA_EXCEEDED, write));
  }

  private void exchanges() {
    // An empty header and an empty call; then a header with the cluster id "x".
    for (String body : List.of("\0\0", "\3\n\1x\0", "", " ".repeat((5 << 20) + 1))) {
      note(
          "post /v1/exchange",
          API.call("POST", "/v1/exchange", body, "Content-Type", "application/x-protobuf"));
    }
    note("post /v1/exchange", post("/v1/exchange", "{}"));
    overloaded("/v1/exchange");
  }

  private void operations() {
    KV.reset();
    health();
    records();
    buttons();
    topology();
    access();
    keyspaces();
    dashboard();
    KV.reset();
    note("get /v1/layout", API.call("GET", "/v1/layout", ""));
    note("get /livez", API.call("GET", "/livez", ""));
    note("get /reachz", API.call("GET", "/reachz", ""));
    note("get /readyz", API.call("GET", "/readyz", ""));
    KV.loseLeader(2);
    note("get /readyz", API.call("GET", "/readyz", ""));
    note("get /api/status", API.call("GET", "/api/status", ""));
    note("get /metrics", API.call("GET", "/metrics", ""));
    note("get /openapi.yaml", API.call("GET", "/openapi.yaml", ""));
  }

  private void health() {
    note("post /api/health", post("/api/health", ""));
    failWith(FailureCode.NO_LEADER, () -> note("post /api/health", post("/api/health", "")));
    overloaded("/api/health");
  }

  /** Calls a server that allows one operation and has it in flight. */
  private void overloaded(String path) {
    FakeKv slow = new FakeKv(1);
    AdmissionLimits one =
        new AdmissionLimits(64, 64, MemoryPlan.forHeap(64 << 20), Duration.ofSeconds(5));
    try (TestApi api = new TestApi(slow, one)) {
      TestGates.fillOperationMemory(api.gate);
      CompletableFuture<KvAnswer> held = slow.hold();
      CompletableFuture<?> first =
          CompletableFuture.runAsync(() -> api.call("GET", "/v1/kv/k", ""));
      Awaitility.await().until(() -> slow.seen.size() == 1);
      note("post " + path, api.call("POST", path, "{}", "Content-Type", WebResponse.JSON));
      held.complete(new KvAnswer.Absent(1, 7));
      first.join();
    }
  }

  private void records() {
    String body = "{\"data\":\"d\"}";
    note("post /api/write", post("/api/write", body));
    note("post /api/write", post("/api/write", "{}"));
    note("post /api/write", post("/api/write", " ".repeat((1 << 20) + 1)));
    failing(() -> note("post /api/write", post("/api/write", body)));
    failWith(FailureCode.SESSION_EXPIRED, () -> note("post /api/write", post("/api/write", body)));
  }

  private void buttons() {
    for (String path : new String[] {"/api/step-down", "/api/chaos"}) {
      String operation = "post " + path;
      boolean chaos = path.endsWith("chaos");
      String good = chaos ? "{\"action\":\"kill\",\"node\":\"n1\"}" : "{\"group\":\"g1\"}";
      note(operation, post(path, good));
      note(operation, post(path, "{}"));
      note(operation, post(path, " ".repeat(5_000)));
      note(operation, API.call("POST", path, good, "Content-Type", "text/plain"));
      note(
          operation,
          API.call(
              "POST", path, good, "Content-Type", WebResponse.JSON, "Origin", "http://evil.test"));
    }
    note("post /api/step-down", post("/api/step-down", "{\"group\":\"g9\"}"));
    KV.loseLeader(2);
    note("post /api/step-down", post("/api/step-down", "{\"group\":\"g2\"}"));
    API.operator.transferSucceeds = false;
    note("post /api/step-down", post("/api/step-down", "{\"group\":\"g1\"}"));
    note("post /api/chaos", post("/api/chaos", "{\"action\":\"kill\",\"node\":\"n99\"}"));
    try (TestApi withoutChaos = TestApi.withoutChaos(new FakeKv(1))) {
      note("post /api/chaos", withoutChaos.call("POST", "/api/chaos", "{}"));
    }
  }

  private void topology() {
    KV.reset();
    note("get /api/groups", API.call("GET", "/api/groups", ""));
    note("get /api/nodes", API.call("GET", "/api/nodes", ""));
    change("post /api/groups", "", "{\"name\":\"g4\"}");
    change("post /api/groups", "", "{\"name\":\"g1\",\"kind\":\"mvcc\"}");
    change("put /api/groups/{name}/weight", "g1", "{\"weight\":2}");
    change("delete /api/groups/{name}", "g1", "");
    change("put /api/groups/{name}/weight", "g1", "{\"weight\":3}");
    change("delete /api/groups/{name}", "g2", "");
    change("delete /api/groups/{name}", "g4", "");
    change("delete /api/groups/{name}", "g3", "");
    change("delete /api/nodes/{name}", "n1", "");
    change("delete /api/balancers/{name}", "b1", "");
    change("delete /api/balancers/{name}", "b2", "");
    change("post /api/nodes/{name}/resume", "n1", "");
    change("post /api/nodes/{name}/pause", "n1", "");
    for (String operation : List.of("get /api/top", "get /api/slow", "delete /api/slow")) {
      change(operation, "", "");
    }
    change("post /api/slow", "", "{\"slowerThan\":\"1s\"}");
    note("get /api/placement", API.call("GET", "/api/placement", ""));
    change("post /api/placement", "", "{\"cooldown\":\"1m\"}");
    change("post /api/placement/pause", "", "");
    change("post /api/placement/resume", "", "");
    change("put /api/placement/pinned/{name}", "g3", "");
    change("delete /api/placement/pinned/{name}", "g3", "");
    API.operator.silent = true;
    note("get /reachz", API.call("GET", "/reachz", ""));
    change("delete /api/nodes/{name}", "n2", "");
    API.operator.silent = false;
  }

  private void change(String operation, String name, String body) {
    String[] words = operation.split(" ");
    String method = words[0].toUpperCase(Locale.ROOT);
    String[] json = {"Content-Type", WebResponse.JSON};
    note(operation, API.call(method, words[1].replace("{name}", name), body, json));
    note(operation, API.call(method, words[1].replace("{name}", name) + "?no=1", body, json));
    if (!name.isEmpty()) {
      note(operation, API.call(method, words[1].replace("{name}", "none"), body, json));
    }
  }

  private void access() {
    try (TestApi guarded = TestApi.guarded(new FakeKv(1), new TestAccess())) {
      String[] admin = {"Content-Type", WebResponse.JSON, "Authorization", "Bearer admin"};
      note("get /api/access", guarded.call("GET", "/api/access", "", admin));
      String add = "{\"action\":\"add-user\",\"user\":\"new\"}";
      note("post /api/access", guarded.call("POST", "/api/access", add, admin));
      note("post /api/access", guarded.call("POST", "/api/access", "{}", admin));
      note("get /api/log-in", guarded.call("GET", "/api/log-in", "", admin));
      for (String token : new String[] {"admin", "nobody"}) {
        String logIn = "{\"token\":\"" + token + "\"}";
        note("post /api/log-in", guarded.call("POST", "/api/log-in", logIn, admin));
      }
      note("delete /api/log-in", guarded.call("DELETE", "/api/log-in", ""));
    }
  }

  private void keyspaces() {
    try (TestApi api = new TestApi(new FakeKv(1).withEtcd(), TestApi.LIMITS)) {
      for (String kind : List.of("keys", "leases", "locks")) {
        String path = "/api/keyspace/" + kind;
        for (String query : List.of("", "?limit=0", "?group=none")) {
          note("get " + path, api.call("GET", path + query, ""));
        }
        api.operator.keyspace.trouble(LocalKeyspace.Trouble.NO_LEADER);
        note("get " + path, api.call("GET", path, ""));
        api.operator.keyspace.trouble(LocalKeyspace.Trouble.NONE);
      }
    }
  }

  private void dashboard() {
    KV.reset();
    API.call("PUT", "/v1/kv/k", "v");
    for (String query : List.of("key=k", "key=k&limit=0", "key=none", "key=" + "k".repeat(5_000))) {
      note("get /api/elements", API.call("GET", "/api/elements?" + query, ""));
    }
    failing(() -> note("get /api/elements", API.call("GET", "/api/elements?key=k", "")));
    note("get /api/ring", API.call("GET", "/api/ring", ""));
    note("get /api/locate", API.call("GET", "/api/locate?key=k", ""));
    note("get /api/locate", API.call("GET", "/api/locate", ""));
    note("get /api/locate", API.call("GET", "/api/locate?key=" + "k".repeat(5_000), ""));
    for (String path : new String[] {"/", "/ui/style.css", "/ui/vendor/LICENSE"}) {
      String operation =
          switch (path) {
            case "/" -> "get /";
            case "/ui/style.css" -> "get /ui/{asset}";
            default -> "get /ui/vendor/{asset}";
          };
      HttpResponse<String> page = API.call("GET", path, "");
      note(operation, page);
      note(
          operation,
          API.call(
              "GET", path, "", "If-None-Match", page.headers().firstValue("ETag").orElseThrow()));
    }
    note("get /ui/{asset}", API.call("GET", "/ui/none", ""));
    note("get /ui/vendor/{asset}", API.call("GET", "/ui/vendor/none", ""));
    // The response stream never ends, so OperatorApiTest covers this status.
    happened.add("get /api/events 200");
    API.operator.close();
    note("get /api/events", API.call("GET", "/api/events", ""));
  }

  private static HttpResponse<String> post(String path, String body) {
    return API.call("POST", path, body, "Content-Type", WebResponse.JSON);
  }

  /** Runs the call with each failure that any operation on a group can have. */
  private static void failing(Runnable call) {
    failWith(FailureCode.OVERLOADED, call);
    failWith(FailureCode.NO_LEADER, call);
    failWith(FailureCode.TIMEOUT, call);
    KV.answerAgain();
  }

  private static void failWith(FailureCode code, Runnable call) {
    KV.failWith(code, code == FailureCode.TIMEOUT ? OutcomeCode.UNKNOWN : OutcomeCode.NOT_APPLIED);
    call.run();
    KV.answerAgain();
  }

  private void form(String body) {
    note("post /request", API.formBody(body));
  }

  private void kv(String method, String path, String... headers) {
    note(
        method.toLowerCase(java.util.Locale.ROOT) + " /v1/kv/{key}",
        API.call(method, path, "", headers));
  }

  private void deleteMany(String query) {
    note("delete /v1/kv", API.call("DELETE", "/v1/kv" + query, ""));
  }

  private void list(String query) {
    note("get /v1/kv", API.call("GET", "/v1/kv" + query, ""));
  }

  private void batch(String body, String type) {
    note("post /v1/kv:batch", API.call("POST", "/v1/kv:batch", body, "Content-Type", type));
  }

  private void txn(String body, String type) {
    note("post /v1/kv:txn", API.call("POST", "/v1/kv:txn", body, "Content-Type", type));
  }

  private void note(String operation, HttpResponse<String> response) {
    happened.add(operation + " " + response.statusCode());
  }

  /** Returns {@code method path status} for every response in the served document. */
  @SuppressWarnings("unchecked")
  private static Set<String> statuses() {
    Map<String, Object> document = new Yaml().load(API.call("GET", "/openapi.yaml", "").body());
    Set<String> statuses = new TreeSet<>();
    Map<String, Map<String, Object>> paths =
        (Map<String, Map<String, Object>>) document.get("paths");
    paths.forEach((path, item) ->
        item.forEach((method, operation) -> {
          if (METHODS.contains(method)) {
            Map<String, Object> responses =
                (Map<String, Object>) ((Map<String, Object>) operation).get("responses");
            responses.keySet().stream()
                .filter(status -> !status.equals("default"))
                .forEach(status -> statuses.add(method + " " + path + " " + status));
          }
        }));
    return statuses;
  }
}
