package dev.flotilla.balancer.operator;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.QueryString;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.view.VisibleQuotas;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.cluster.ClusterEvent.Kind;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ChangeResult;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.LimitsReport;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.quota.QuotaReport;
import dev.flotilla.proto.kv.v1.Quota;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves the administrative endpoints for groups, nodes, quotas, limits and the planner. A change
 * returns as soon as the desired state is stored, and the listings show its progress.
 */
@RestController
public final class TopologyController {
  private static final Set<String> OPTIONS = Set.of("dry-run", "force");

  private final AdmissionControl admission;

  private final OperatorServices operator;

  TopologyController(AdmissionControl admission, OperatorServices operator) {
    this.admission = admission;
    this.operator = operator;
  }

  @GetMapping({"/api/groups", "/api/nodes"})
  Overview overview(WebRequest request) {
    var _ = QueryString.parse(request.query(), Set.of());
    return Changes.await(operations().overview());
  }

  @PostMapping("/api/groups")
  ChangeResult addGroup(WebRequest request) {
    Changes.requireJson(request);
    JsonFields fields = new JsonFields(request.body(), Set.of("name", "kind", "weight", "nodes"));
    // Weight 0 selects the default.
    NewGroup group =
        new NewGroup(
            fields.require("name").text("name", ""),
            fields.text("kind", "kv"),
            fields.number("weight", 0),
            fields.texts("nodes"));
    return change(
        request,
        OPTIONS,
        "groups add " + JsonBody.truncate(group.name()),
        options -> operations().addGroup(group, options));
  }

  @PutMapping("/api/groups/{name}/weight")
  ChangeResult setWeight(@PathVariable("name") String name, WebRequest request) {
    Changes.requireJson(request);
    int weight =
        new JsonFields(request.body(), Set.of("weight")).require("weight").number("weight", 0);
    String text = "groups weight " + JsonBody.truncate(name) + " " + weight;
    return change(request, OPTIONS, text, options -> operations().setWeight(name, weight, options));
  }

  @DeleteMapping("/api/groups/{name}")
  ChangeResult removeGroup(@PathVariable("name") String name, WebRequest request) {
    Set<String> known = Set.of("dry-run", "force", "delete-data");
    boolean deleteData = QueryString.parse(request.query(), known).flag("delete-data");
    String text = "groups remove " + JsonBody.truncate(name) + (deleteData ? " --delete-data" : "");
    return change(
        request, known, text, options -> operations().removeGroup(name, deleteData, options));
  }

  @DeleteMapping("/api/nodes/{name}")
  ChangeResult removeNode(@PathVariable("name") String name, WebRequest request) {
    return change(
        request,
        OPTIONS,
        "nodes remove " + JsonBody.truncate(name),
        options -> operations().removeNode(name, options));
  }

  /**
   * Prepares a node for maintenance: it gives up its leaderships, and its replicas are not replaced
   * while it is down.
   */
  @PostMapping("/api/nodes/{name}/pause")
  ChangeResult pauseNode(@PathVariable("name") String name, WebRequest request) {
    return change(
        request,
        OPTIONS,
        "nodes pause " + JsonBody.truncate(name),
        options -> operations().pauseNode(name, options));
  }

  @PostMapping("/api/nodes/{name}/resume")
  ChangeResult resumeNode(@PathVariable("name") String name, WebRequest request) {
    return change(
        request,
        OPTIONS,
        "nodes resume " + JsonBody.truncate(name),
        options -> operations().resumeNode(name, options));
  }

  @DeleteMapping("/api/balancers/{name}")
  ObjectNode removeBalancer(@PathVariable("name") String name, WebRequest request) {
    BalancerMembership membership = operator.membership();
    if (membership == null) {
      throw HttpProblem.conflict(
          "this cluster has no group meta, so its balancers do not register");
    }
    String summary =
        runAudited(
            request,
            Set.of(),
            "balancers remove " + JsonBody.truncate(name),
            _ -> membership.remove(name).thenApply(_ -> "The balancer " + name + " is removed."),
            Function.identity(),
            _ -> true);
    return JsonBody.object().put("summary", summary);
  }

  @GetMapping("/api/placement")
  PlacementReport placement(WebRequest request) {
    var _ = QueryString.parse(request.query(), Set.of());
    return Changes.await(operations().placement());
  }

  @PostMapping("/api/placement/pause")
  PlacementReport pausePlacement(WebRequest request) {
    return changePlacement(
        request, "pause", dryRun -> operations().pausePlacement(/* paused= */ true, dryRun));
  }

  @PostMapping("/api/placement/resume")
  PlacementReport resumePlacement(WebRequest request) {
    return changePlacement(
        request, "resume", dryRun -> operations().pausePlacement(/* paused= */ false, dryRun));
  }

  @PostMapping("/api/placement")
  PlacementReport setPlacement(WebRequest request) {
    Changes.requireJson(request);
    Map<String, String> settings =
        new JsonFields(request.body(), PlacementSettings.DEFAULT.all().keySet()).scalars();
    String text =
        settings.entrySet().stream()
            .map(each -> each.getKey() + "=" + JsonBody.truncate(each.getValue()))
            .collect(Collectors.joining(" ", "set ", ""));
    return changePlacement(request, text, dryRun -> operations().setPlacement(settings, dryRun));
  }

  /** Keeps a group's replicas on their nodes, unless a node fails or is drained. */
  @PutMapping("/api/placement/pinned/{name}")
  PlacementReport pin(@PathVariable("name") String name, WebRequest request) {
    String text = "pin " + JsonBody.truncate(name);
    return changePlacement(
        request, text, dryRun -> operations().pinGroup(name, /* pinned= */ true, dryRun));
  }

  @DeleteMapping("/api/placement/pinned/{name}")
  PlacementReport unpin(@PathVariable("name") String name, WebRequest request) {
    String text = "unpin " + JsonBody.truncate(name);
    return changePlacement(
        request, text, dryRun -> operations().pinGroup(name, /* pinned= */ false, dryRun));
  }

  @GetMapping("/api/quotas")
  QuotaReport quotas(WebRequest request) {
    var _ = QueryString.parse(request.query(), Set.of());
    QuotaReport all = Changes.await(operations().quotas(operator.quotas()));
    VisibleQuotas quotas = VisibleQuotas.of(all.quotas(), request.permit().permissions());
    String summary =
        quotas.hidden().isEmpty() ? "" : "Quotas on keys that you may not read are not shown.";
    return new QuotaReport(summary, all.dryRun(), all.changed(), quotas.shown());
  }

  @PutMapping("/api/quotas")
  QuotaReport setQuota(WebRequest request) {
    Changes.requireJson(request);
    JsonFields fields = new JsonFields(request.body(), Set.of("bytes", "evict", "evictVolatile"));
    boolean evictsAll = fields.flag("evict");
    boolean evictsVolatile = fields.flag("evictVolatile");
    if (evictsAll && evictsVolatile) {
      throw HttpProblem.badRequest("evict and evictVolatile exclude each other");
    }
    Quota.Builder quota =
        Quota.newBuilder()
            .setBytes(fields.require("bytes").longNumber("bytes", 0))
            .setEvicts(evictsAll || evictsVolatile)
            .setOnlyVolatile(evictsVolatile);
    return changeQuota(
        request,
        "set --bytes "
            + quota.getBytes()
            + (evictsAll ? " --evict" : "")
            + (evictsVolatile ? " --evict-volatile" : ""),
        (prefix, dryRun) ->
            operations().setQuota(quota.setPrefix(prefix).build(), dryRun, operator.quotas()));
  }

  @DeleteMapping("/api/quotas")
  QuotaReport removeQuota(WebRequest request) {
    return changeQuota(
        request,
        "remove",
        (prefix, dryRun) -> operations().removeQuota(prefix, dryRun, operator.quotas()));
  }

  private QuotaReport changeQuota(
      WebRequest request,
      String text,
      BiFunction<ByteString, Boolean, CompletableFuture<QuotaReport>> change) {
    Set<String> parameters = Set.of("prefix", "dry-run");
    QueryString query = QueryString.parse(request.query(), parameters);
    String name =
        query
            .text("prefix")
            .orElseThrow(() -> HttpProblem.badRequest("the parameter prefix is missing"));
    ByteString prefix = ByteString.copyFrom(query.bytes("prefix"));
    return runAudited(
        request,
        parameters,
        "quota " + text + " " + JsonBody.truncate(name),
        options -> change.apply(prefix, options.dryRun()),
        QuotaReport::summary,
        QuotaReport::changed,
        summary -> operator.watch().publishQuotaChange(KeyInterval.ofPrefix(prefix), summary));
  }

  @GetMapping("/api/limits")
  LimitsReport limits(WebRequest request) {
    var _ = QueryString.parse(request.query(), Set.of());
    return applyLocally(Changes.await(operations().limits()));
  }

  @PutMapping("/api/limits")
  LimitsReport raiseLimits(WebRequest request) {
    Changes.requireJson(request);
    long bytes =
        new JsonFields(request.body(), Set.of("valueBytes"))
            .require("valueBytes")
            .longNumber("valueBytes", 0);
    return applyLocally(
        runAudited(
            request,
            Set.of("dry-run"),
            "limits raise --value-bytes " + bytes,
            options -> operations().raiseValueLimit(bytes, options.dryRun()),
            LimitsReport::summary,
            LimitsReport::changed));
  }

  /**
   * Adopts the reported value size limit immediately, so that this balancer honours the response
   * even if its cached metadata lags. If the configuration file fixes this balancer's limit, that
   * limit is added to the report.
   */
  private LimitsReport applyLocally(LimitsReport report) {
    if (report.valueBytes() > admission.maxValueBytes()) {
      admission.updateValueLimit(report.valueBytes());
    }
    return admission.limits().usesClusterValueLimit()
        ? report
        : report.withFileValueBytes(admission.maxValueBytes());
  }

  private PlacementReport changePlacement(
      WebRequest request,
      String text,
      Function<Boolean, CompletableFuture<PlacementReport>> change) {
    return runAudited(
        request,
        Set.of("dry-run"),
        "placement " + text,
        options -> change.apply(options.dryRun()),
        PlacementReport::summary,
        PlacementReport::changed);
  }

  private ChangeResult change(
      WebRequest request,
      Set<String> parameters,
      String text,
      Function<ChangeOptions, CompletableFuture<ChangeResult>> change) {
    return runAudited(
        request, parameters, text, change, ChangeResult::summary, ChangeResult::changed);
  }

  private <R> R runAudited(
      WebRequest request,
      Set<String> parameters,
      String text,
      Function<ChangeOptions, CompletableFuture<R>> change,
      Function<R, String> summary,
      Predicate<R> changed) {
    Consumer<String> publish =
        event -> operator.watch().publishEvent(Kind.TOPOLOGY, Severity.INFO, null, null, event);
    return runAudited(request, parameters, text, change, summary, changed, publish);
  }

  /**
   * Applies a change and, unless it is a dry run, writes {@code text} to the audit log. {@code
   * parameters} are the allowed query parameters.
   */
  private <R> R runAudited(
      WebRequest request,
      Set<String> parameters,
      String text,
      Function<ChangeOptions, CompletableFuture<R>> change,
      Function<R, String> summary,
      Predicate<R> changed,
      Consumer<String> publish) {
    QueryString query = QueryString.parse(request.query(), parameters);
    ChangeOptions options = new ChangeOptions(query.flag("dry-run"));
    if (options.dryRun()) {
      return Changes.await(change.apply(options));
    }
    Changes.requireWritableAuditLog(admission);
    R result;
    try {
      result = Changes.await(change.apply(options));
    } catch (HttpProblem problem) {
      admission.audit().logAdminAction(request.caller(), text, problem.detail());
      throw problem;
    }
    admission.audit().logAdminAction(request.caller(), text, summary.apply(result));
    // Show the change in the dashboard's event log.
    if (changed.test(result)) {
      publish.accept(summary.apply(result));
    }
    return result;
  }

  private ClusterOperations operations() {
    ClusterOperations operations = operator.operations();
    if (operations == null) {
      throw HttpProblem.conflict("this cluster has no group meta, so its groups are fixed");
    }
    return operations;
  }
}
