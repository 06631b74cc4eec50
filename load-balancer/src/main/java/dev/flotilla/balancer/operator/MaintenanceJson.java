package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.view.ClusterWatch.Snapshot;
import dev.flotilla.control.cluster.BackupTarget;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.health.HealthSummary;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.admin.v1.BackupTargetStatus;
import dev.flotilla.proto.admin.v1.MemoryAccount;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.health.v1.ProcessUsage;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Serializes the dashboard's data on node health, backups and the pending steps of the planner. */
final class MaintenanceJson {
  /** Only the most urgent planner steps are included, since this data is sent every second. */
  private static final int MAX_STEPS = 20;

  /** A node's memory account, with the field names of a balancer's limit. */
  record Use(String limit, String node, long used, long max) {}

  private MaintenanceJson() {}

  /** Adds the data from a snapshot of the cluster's status. */
  static void addTo(ObjectNode json, Snapshot snapshot) {
    Overview overview = snapshot.cluster().overview();
    PlacementReport placement = snapshot.placement();
    if (overview != null) {
      ArrayNode nodes = json.putArray("nodes");
      overview.nodes().forEach(node -> nodes.add(node(node, snapshot)));
      if (placement != null) {
        json.set("placement", placement(placement));
      }
    }
    addBackup(json, snapshot.cluster());
    json.set("nodeMemory", nodeMemory(snapshot.cluster()));
  }

  /** Lists each account once, from the node where it is fullest, however many nodes there are. */
  static ArrayNode nodeMemory(ClusterView cluster) {
    Comparator<Use> byFill = Comparator.comparingDouble(use -> use.used() / (use.max() + 1.0));
    Map<String, Use> fullest = new LinkedHashMap<>();
    for (ClusterView.Node node : cluster.nodes()) {
      if (node.answers()) {
        for (MemoryAccount account : node.status().getMemoryList()) {
          String limit = "memory_" + account.getName();
          Use use = new Use(limit, node.name(), account.getBytes(), account.getLimitBytes());
          fullest.merge(limit, use, BinaryOperator.maxBy(byFill));
        }
      }
    }
    return (ArrayNode) JsonBody.of(fullest.values());
  }

  private static ObjectNode node(Overview.Node node, Snapshot snapshot) {
    ObjectNode json =
        JsonBody.object()
            .put("name", node.name())
            .put("address", node.address())
            .put("zone", node.zone())
            .put("answers", node.answers())
            .put("leaders", node.leaders())
            .put("diskFreeBytes", node.diskFreeBytes());
    node.groups().forEach(json.putArray("groups")::add);
    snapshot
        .cluster()
        .node(node.id())
        .filter(ClusterView.Node::answers)
        .ifPresent(polled -> addUsage(json, polled.status()));
    HealthSummary health = node.health();
    if (health != null) {
      // Show the first finding (diagnosed problem) that concerns this node.
      HealthSummary shown =
          snapshot.diagnosis().findings().stream()
              .filter(finding -> finding.subjects().contains(node.name()))
              .findFirst()
              .map(finding -> health.withFinding(finding.cause()))
              .orElse(health);
      json.put("health", shown.state()).put("score", shown.score()).put("reason", shown.reason());
    }
    // "orders" lists the node's administrative states, such as being restarted.
    ArrayNode adminStates = json.putArray("orders");
    if (!node.state().equals("active")) {
      adminStates.add(node.state());
    }
    if (node.id() == snapshot.restartingNode()) {
      adminStates.add("restarting");
    }
    return json;
  }

  /** Adds what a node has reported about its resources. */
  private static void addUsage(ObjectNode json, NodeStatus status) {
    if (status.hasBackground()) {
      json.put("clientDelayMicros", status.getBackground().getClientDelayP99Micros())
          .put("backgroundShare", status.getBackground().getShare())
          .put("backgroundDebt", status.getBackground().getDebt());
    }
    ProcessUsage usage = status.getHealth().getProcess();
    if (usage.hasCpuCores()) {
      json.put("cpuCores", usage.getCpuCores());
    }
    if (usage.hasResidentBytes()) {
      json.put("residentBytes", usage.getResidentBytes());
    }
  }

  private static ObjectNode placement(PlacementReport report) {
    List<PlacementReport.Step> shown = report.steps().stream().limit(MAX_STEPS).toList();
    ObjectNode json =
        JsonBody.object()
            .put("paused", report.paused())
            .put("moreSteps", report.moreSteps() + report.steps().size() - shown.size());
    json.set("steps", JsonBody.of(shown));
    return json;
  }

  /** Adds the age of the newest restorable point, whether the log is archived, and each target. */
  private static void addBackup(ObjectNode json, ClusterView cluster) {
    if (cluster.reports().nodes().isEmpty()) {
      json.putObject("backup").put("known", false);
    }
    cluster
        .backup()
        .ifPresent(backup ->
            json.putObject("backup")
                .put("known", !backup.getAgesUnknown())
                .put("continuous", backup.getContinuous())
                .put(
                    "restorableAgeMillis",
                    backup.hasRestorableAgeMillis()
                        ? Long.valueOf(backup.getRestorableAgeMillis())
                        : null)
                .set("targets", targets(backup)));
  }

  private static ArrayNode targets(BackupStatus backup) {
    ArrayNode targets = (ArrayNode) JsonBody.of(BackupTarget.listFrom(backup));
    for (int i = 0; i < targets.size(); i++) {
      BackupTargetStatus target = backup.getTargets(i);
      ((ObjectNode) targets.get(i))
          .put("stopped", target.getStopped())
          .put(
              "backupAgeMillis",
              target.hasBackupAgeMillis() ? Long.valueOf(target.getBackupAgeMillis()) : null);
    }
    return targets;
  }
}
