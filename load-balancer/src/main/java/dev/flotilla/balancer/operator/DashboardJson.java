package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.load.LimitMonitor;
import dev.flotilla.balancer.view.ClusterWatch.Snapshot;
import dev.flotilla.balancer.view.Feed;
import dev.flotilla.balancer.view.StatusSample;
import dev.flotilla.balancer.view.Traffic;
import dev.flotilla.balancer.view.VisibleQuotas;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.cluster.ClusterEvent;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.StatusDocument;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serializes the cluster's status for the dashboard, including the findings. The JSON has no line
 * breaks, as server-sent events require. The field "ringEpoch" is the version of the slot
 * assignment, "chaos" is whether fault injection is enabled, "insecure" is whether remote
 * connections are accepted without TLS, and "lostShare" is the fraction of keys whose group accepts
 * no writes.
 */
record DashboardJson(KvService service, OperatorServices operator) {

  byte[] of(Snapshot snapshot, Permissions reader) {
    ObjectNode json =
        JsonBody.object()
            .put("at", snapshot.cluster().atMillis())
            .put("clusterId", service.layout().clusterId())
            .put("version", operator.version())
            .put("ringEpoch", service.slots().epoch())
            .put("chaos", operator.localNodes() != null)
            .put("grafana", operator.grafana())
            .put("clusterArguments", operator.watch().installation().clusterArguments())
            .put("insecure", operator.insecure());
    addFaults(json.putObject("faults"), snapshot.cluster());
    Traffic traffic = snapshot.traffic();
    var groups = json.putArray("groups");
    snapshot
        .cluster()
        .groups()
        .forEach(
            group -> groups.add(addDesiredState(group(group, traffic), snapshot.cluster(), group)));
    MaintenanceJson.addTo(json, snapshot);
    json.set("balancer", balancer(traffic));
    operator.load().limits().ifPresent(own -> json.set("limits", limits(own)));
    json.set("load", load(traffic).set("sources", JsonBody.of(traffic.clientLoad().sources())));
    // Refusals are records of Redis commands that exceeded a limit. They contain key names, so they
    // are redacted per reader and are not in the status snapshot, which all readers share.
    var refusals = operator.load().limitRefusals(reader);
    var nearlyFull = operator.load().nearlyFull();
    VisibleQuotas quotas = VisibleQuotas.of(snapshot.cluster().quotas(), reader);
    Diagnosis diagnosis =
        refusals.isEmpty() && nearlyFull.isEmpty() && quotas.shown().isEmpty()
            ? snapshot.diagnosis()
            : operator
                .watch()
                .diagnose(
                    snapshot.cluster().withRefusals(refusals).withNearlyFull(nearlyFull), reader);
    json.put("conclusion", diagnosis.conclusion())
        .put("lostShare", rounded(diagnosis.lostShare(), 1e4));
    json.setAll(
        (ObjectNode) JsonBody.of(StatusDocument.of(snapshot.cluster(), quotas.shown(), diagnosis)));
    return JsonBody.bytes(json);
  }

  /** Adds the faults that can be injected into each node's process now. */
  private void addFaults(ObjectNode json, ClusterView cluster) {
    LocalNodes local = operator.localNodes();
    if (local != null) {
      for (ClusterView.Node node : cluster.nodes()) {
        local
            .processActions(node.name())
            .forEach(action -> json.withArrayProperty(node.name()).add(action.text()));
      }
    }
  }

  /** Adds the group's state and target slot count from the metadata group, if they are known. */
  static ObjectNode addDesiredState(ObjectNode json, ClusterView cluster, ClusterView.Group group) {
    cluster
        .desiredState(group)
        .ifPresent(desired ->
            json.put("state", desired.state()).put("wantedSlots", desired.wantedSlots()));
    return json;
  }

  private static ObjectNode limits(LimitMonitor monitor) {
    ObjectNode json = JsonBody.object().put("balancer", monitor.balancer());
    ArrayNode uses = json.putArray("uses");
    for (LimitMonitor.Sample sample : monitor.samples()) {
      uses.add(
          ((ObjectNode) JsonBody.of(sample.use()))
              .put("limit", sample.limit())
              .put("cache", sample.kind() == LimitMonitor.Kind.CACHE)
              .put("nearlyFull", sample.isNearlyFull()));
    }
    return json;
  }

  /**
   * Serializes the recent status samples ("moments"), each with the groups that were unavailable
   * ("lost") or degraded ("endangered").
   */
  static byte[] of(List<StatusSample> history) {
    ArrayNode samples = JsonBody.array();
    for (StatusSample sample : history) {
      ObjectNode json = samples.addObject().put("at", sample.atMillis());
      json.set("balancer", balancer(sample.traffic()));
      json.set("load", load(sample.traffic()));
      sample.unavailable().forEach(json.putArray("lost")::add);
      sample.degraded().forEach(json.putArray("endangered")::add);
    }
    ObjectNode json = JsonBody.object();
    json.set("moments", samples);
    return JsonBody.bytes(json);
  }

  private static ObjectNode group(ClusterView.Group group, Traffic traffic) {
    Traffic.Rates rates = traffic.byGroup().getOrDefault(group.name(), Traffic.Rates.NONE);
    int voters = group.voters().size();
    ObjectNode json =
        JsonBody.object()
            .put("id", group.id())
            .put("name", group.name())
            .put("kind", group.kind().text())
            .put("slots", group.slots())
            .put("share", rounded(group.slots() / (double) Slots.COUNT, 1e4))
            .put("leader", group.leader() == null ? null : group.leader().node().name())
            .put("term", group.term())
            .put("voters", voters)
            .put("answering", voters - group.missingVoters().size())
            .put("quorum", group.hasQuorum())
            .put("since", group.sinceMillis());
    // Key count and size come from the most up-to-date replica.
    ReplicaStatus freshest =
        group.members().stream()
            .map(ClusterView.Member::replica)
            .max(Comparator.comparingLong(ReplicaStatus::getAppliedIndex))
            .orElse(ReplicaStatus.getDefaultInstance());
    json.put("keys", freshest.getKeys()).put("bytes", freshest.getStateBytes());
    json.putObject("rates")
        .put("reads", rounded(rates.reads(), 10))
        .put("writes", rounded(rates.writes(), 10))
        .put("failed", rounded(rates.failed(), 10));
    json.set("load", operations(traffic.clientLoad().ofGroup(group.id())));
    var members = json.putArray("members");
    group.members().forEach(member -> members.add(member(member)));
    return json;
  }

  private static ObjectNode member(ClusterView.Member member) {
    ObjectNode json =
        JsonBody.object()
            .put("id", member.node().id())
            .put("node", member.node().name())
            .put("address", member.node().address())
            .put("role", member.state().name())
            .put("voter", member.voter())
            .put("lag", member.lag())
            .put("sinceContactMillis", member.sinceContactMillis())
            .put("problem", member.problem().isEmpty() ? null : member.problem());
    NodeStatus node = member.node().status();
    if (node.getNode() == 0) {
      return json; // the node has never reported its status
    }
    ReplicaStatus replica = member.replica();
    return json.put("silentSince", member.node().answers() ? null : member.node().sinceMillis())
        .put("term", replica.getTerm())
        .put("commitIndex", replica.getCommitIndex())
        .put("appliedIndex", replica.getAppliedIndex())
        .put("lastIndex", replica.getLastIndex())
        .put("uptimeMillis", node.getUptimeMillis())
        .put("diskUsableBytes", node.getDiskUsableBytes())
        .put("fsyncP99Micros", node.getFsyncP99Micros());
  }

  /** Returns the rates and latencies of this balancer's requests to the groups. */
  private static ObjectNode balancer(Traffic traffic) {
    ObjectNode json = JsonBody.object();
    ObjectNode rates = json.putObject("rates");
    new TreeMap<>(traffic.perOp()).forEach((op, rate) -> rates.put(op, rounded(rate, 10)));
    json.put("failed", rounded(traffic.failed(), 10))
        .put("retries", rounded(traffic.retries(), 10))
        .put("inFlight", traffic.inFlight());
    return withLatency(json, traffic.latency());
  }

  /**
   * Returns the rates and latencies of client operations at all balancers, counted before they are
   * batched into requests to the groups. The field "direct" is the request rate of clients that
   * bypass the balancers, and "slow" is the rate of operations that took over a second.
   */
  private static ObjectNode load(Traffic traffic) {
    ObjectNode json = operations(traffic.clientLoad().total());
    json.put("direct", rounded(traffic.clientLoad().direct(), 10));
    json.put("slow", rounded(traffic.clientLoad().slowRate(), 100));
    return withLatency(json, traffic.clientLatency());
  }

  private static ObjectNode operations(TopReport.Rates rates) {
    return JsonBody.object()
        .put("reads", rounded(rates.calls() - rates.writes(), 10))
        .put("writes", rounded(rates.writes(), 10))
        .put("failed", rounded(rates.failed(), 10));
  }

  private static ObjectNode withLatency(ObjectNode json, Traffic.@Nullable Latency latency) {
    if (latency == null) {
      json.putNull("latencyMicros");
    } else {
      json.putObject("latencyMicros")
          .put("p50", latency.p50())
          .put("p99", latency.p99())
          .put("p999", latency.p999());
    }
    return json;
  }

  /** Serializes an entry of the cluster's event log. */
  static byte[] of(Feed.Item item, Permissions reader) {
    ClusterEvent event = item.event();
    return JsonBody.bytes(
        JsonBody.object()
            .put("id", item.id())
            .put("at", event.atMillis())
            .put("kind", event.kind().text())
            .put("severity", event.severity().text())
            .put("group", event.group())
            .put("node", event.node())
            .put("term", event.term())
            .put("text", item.textFor(reader)));
  }

  /** Rounds to one decimal place with a scale of 10, to two with 100, and so on. */
  private static double rounded(double value, double scale) {
    return Math.round(value * scale) / scale;
  }
}
