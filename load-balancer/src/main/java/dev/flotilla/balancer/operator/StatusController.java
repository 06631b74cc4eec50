package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.compat.SingleGroupStatus;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.view.VisibleQuotas;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.StatusDocument;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.charset.StandardCharsets;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Serves the Prometheus metrics and the cluster status. */
@RestController
public final class StatusController {
  private static final String PROMETHEUS_TEXT = "text/plain;version=0.0.4;charset=utf-8";

  private final KvService service;
  private final OperatorServices operator;
  private final PrometheusMeterRegistry registry;

  StatusController(KvService service, OperatorServices operator, PrometheusMeterRegistry registry) {
    this.service = service;
    this.operator = operator;
    this.registry = registry;
  }

  @GetMapping("/metrics")
  ResponseEntity<byte[]> metrics(WebRequest request) {
    VisibleQuotas quotas = operator.watch().quotas(request.permit().permissions());
    String text = registry.scrape(PROMETHEUS_TEXT) + QuotaMetrics.scrape(quotas, PROMETHEUS_TEXT);
    return ResponseEntity.ok()
        .header(HttpHeaders.CONTENT_TYPE, PROMETHEUS_TEXT)
        .body(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Queries the nodes, and returns the cluster's status. The field "ringEpoch" is the version of
   * the slot assignment.
   */
  @GetMapping("/api/status")
  ObjectNode status(WebRequest request) {
    Permissions reader = request.permit().permissions();
    ClusterView cluster = KvCalls.await(operator.watch().fetchView(operator.monitor()));
    ObjectNode json =
        JsonBody.object()
            .put("clusterId", service.layout().clusterId())
            .put("ringEpoch", service.slots().epoch())
            .put("slots", Slots.COUNT);
    ArrayNode groups = json.putArray("groups");
    cluster
        .groups()
        .forEach(group -> groups.add(DashboardJson.addDesiredState(group(group), cluster, group)));
    if (operator.staleReadsMillis() != null) {
      json.put("staleReadsMillis", operator.staleReadsMillis().getAsLong());
    }
    // The findings also cover Redis commands that were recently refused for exceeding a limit.
    var refusals = operator.load().limitRefusals(reader);
    ClusterView limited =
        cluster.withRefusals(refusals).withNearlyFull(operator.load().nearlyFull());
    json.setAll(
        (ObjectNode)
            JsonBody.of(
                StatusDocument.of(
                    cluster,
                    VisibleQuotas.of(cluster.quotas(), reader).shown(),
                    operator.watch().diagnose(limited, reader))));
    var sharded = cluster.groups().stream().filter(group -> group.kind() == GroupKind.KV).toList();
    if (sharded.size() == 1) {
      SingleGroupStatus.addTo(json, group(sharded.getFirst()));
    }
    return json;
  }

  private static ObjectNode group(ClusterView.Group group) {
    ClusterView.Member leader = group.leader();
    ObjectNode json =
        JsonBody.object()
            .put("id", group.id())
            .put("name", group.name())
            .put("leader", leader == null ? null : leader.node().address())
            .put("leaderNode", leader == null ? null : leader.node().name())
            .put("term", group.term())
            .put("size", group.voters().size())
            .put("slots", group.slots())
            .put("kind", group.kind().text());
    ArrayNode members = json.putArray("members");
    for (ClusterView.Member member : group.members()) {
      ObjectNode entry =
          members
              .addObject()
              .put("id", member.node().id())
              .put("node", member.node().name())
              .put("address", member.node().address())
              .put("leader", member.equals(leader));
      if (!member.voter()) {
        entry.put("learner", true);
      }
    }
    return json;
  }
}
