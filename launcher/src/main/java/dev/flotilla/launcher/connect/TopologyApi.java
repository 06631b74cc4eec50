package dev.flotilla.launcher.connect;

import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ChangeResult;
import dev.flotilla.control.operations.LimitsReport;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.control.quota.QuotaReport;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.json.Json;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;

/** A client for a balancer's HTTP endpoints for groups, nodes, placement, quotas and limits. */
public final class TopologyApi {
  private static final String GROUPS = "/api/groups";
  private static final String NODES = "/api/nodes";
  private static final String PLACEMENT = "/api/placement";
  private static final String QUOTAS = "/api/quotas";

  private static final String LIMITS = "/api/limits";

  private final HttpApi http;

  public TopologyApi(HttpApi http) {
    this.http = http;
  }

  /** Returns the groups and nodes, and their progress towards the desired state. */
  public Overview overview() {
    return read(http.send("GET", GROUPS), Overview.class);
  }

  /**
   * Returns the cause of the most severe finding of each subject, such as a node or group, by name.
   */
  public Map<String, String> problemCauses() {
    Map<String, String> causes = new HashMap<>();
    for (JsonNode finding : http.send("GET", "/api/status").document().path("findings")) {
      for (JsonNode subject : finding.path("subjects")) {
        causes.putIfAbsent(subject.asString(), finding.path("cause").asString());
      }
    }
    return causes;
  }

  /** Adds a group of the kind {@code kv} or {@code mvcc}. */
  public ChangeResult addGroup(NewGroup group, ChangeOptions options) {
    Map<String, @Nullable Object> body =
        Json.object("name", group.name(), "kind", group.kind(), "nodes", group.nodes());
    if (group.weight() != 0) {
      body.put("weight", group.weight());
    }
    return read(http.post(GROUPS + query(options), body), ChangeResult.class);
  }

  public ChangeResult removeGroup(String name, boolean deleteData, ChangeOptions options) {
    String path = path(GROUPS, name) + query(options) + "&delete-data=" + deleteData;
    return read(http.send("DELETE", path), ChangeResult.class);
  }

  /** Sets a group's weight on the consistent-hash ring, which determines its share of the slots. */
  public ChangeResult setWeight(String name, int weight, ChangeOptions options) {
    String path = path(GROUPS, name) + "/weight" + query(options);
    return read(http.put(path, Json.object("weight", weight)), ChangeResult.class);
  }

  public ChangeResult removeNode(String name, ChangeOptions options) {
    return read(http.send("DELETE", path(NODES, name) + query(options)), ChangeResult.class);
  }

  public ChangeResult resumeNode(String name, ChangeOptions options) {
    return read(
        http.send("POST", path(NODES, name) + "/resume" + query(options)), ChangeResult.class);
  }

  /** Prepares a node for maintenance: its leaderships move away, but it keeps its replicas. */
  public ChangeResult pauseNode(String name, ChangeOptions options) {
    return read(
        http.send("POST", path(NODES, name) + "/pause" + query(options)), ChangeResult.class);
  }

  public JsonNode removeBalancer(String name) {
    return read(http.send("DELETE", path("/api/balancers", name)), JsonNode.class);
  }

  public PlacementReport placement() {
    return read(http.send("GET", PLACEMENT), PlacementReport.class);
  }

  public PlacementReport pausePlacement(boolean paused, boolean dryRun) {
    String path = PLACEMENT + (paused ? "/pause" : "/resume") + "?dry-run=" + dryRun;
    return read(http.send("POST", path), PlacementReport.class);
  }

  public PlacementReport setPlacement(Map<String, String> settings, boolean dryRun) {
    return read(http.post(PLACEMENT + "?dry-run=" + dryRun, settings), PlacementReport.class);
  }

  /** Pins or unpins a group's replicas. Pinned ones leave only a failed or departing node. */
  public PlacementReport pinGroup(String name, boolean pinned, boolean dryRun) {
    String path = path(PLACEMENT + "/pinned", name) + "?dry-run=" + dryRun;
    return read(http.send(pinned ? "PUT" : "DELETE", path), PlacementReport.class);
  }

  public QuotaReport quotas() {
    return read(http.send("GET", QUOTAS), QuotaReport.class);
  }

  /**
   * Limits the size of the keys with a prefix. A full quota rejects writes, or with {@code evict}
   * deletes keys; {@code onlyVolatile} restricts that to keys with a TTL.
   */
  public QuotaReport setQuota(
      String prefix, long bytes, boolean evict, boolean onlyVolatile, boolean dryRun) {
    Map<String, @Nullable Object> body =
        Json.object("bytes", bytes, onlyVolatile ? "evictVolatile" : "evict", evict);
    return read(http.put(quotaPath(prefix) + "&dry-run=" + dryRun, body), QuotaReport.class);
  }

  public QuotaReport removeQuota(String prefix) {
    return read(http.send("DELETE", quotaPath(prefix)), QuotaReport.class);
  }

  public LimitsReport limits() {
    return read(http.send("GET", LIMITS), LimitsReport.class);
  }

  public LimitsReport raiseValueLimit(long bytes) {
    return read(http.put(LIMITS, Json.object("valueBytes", bytes)), LimitsReport.class);
  }

  /** Returns the URL path of a quota, which needs {@code prefix} even if that is empty. */
  private static String quotaPath(String prefix) {
    return QUOTAS + (prefix.isEmpty() ? "?prefix=" : HttpApi.query("prefix", prefix));
  }

  private static String path(String collection, String name) {
    if (name.isEmpty() || name.startsWith(".")) {
      throw CommandFailure.usage("A name begins with a letter or digit.", "");
    }
    return collection + "/" + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private static String query(ChangeOptions options) {
    return "?dry-run=" + options.dryRun();
  }

  static <T> T read(HttpApi.Response response, Class<T> type) {
    String detail = response.detail();
    return switch (response.status()) {
      case 200 ->
          Json.MAPPER
              .readerFor(type)
              .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
              // A balancer of the previous release omits the newer fields.
              .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
              .readValue(response.body());
      case 400 -> throw CommandFailure.usage(detail, "");
      case 401 -> throw CommandFailure.failed(detail, HttpApi.LOGIN_ADVICE);
      case 404 -> throw CommandFailure.notFound(detail, "");
      case 409 -> throw CommandFailure.failed(detail, "Nothing was changed.");
      case 503, 504 ->
          throw CommandFailure.noQuorum(
              detail, "See flotilla status. The command is safe to repeat.");
      default -> throw CommandFailure.failed(detail, "");
    };
  }
}
