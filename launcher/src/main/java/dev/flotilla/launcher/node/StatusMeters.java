package dev.flotilla.launcher.node;

import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.core.metrics.Info;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * A node's status as Micrometer meters.
 *
 * <p>Each scrape fills a new registry. All its values are therefore of one moment, a former leader
 * exports no peers, and a node's start registers nothing.
 */
final class StatusMeters {
  private record Metric(String name, String help, ToDoubleFunction<ReplicaStatus> value) {}

  /** Metrics whose name ends with {@code _total} are counters. */
  private static final List<Metric> REPLICA =
      List.of(
          new Metric(
              "has_leader", "Whether the replica knows a leader.", r -> r.getLeader() == 0 ? 0 : 1),
          new Metric("is_leader", "Whether the replica leads.", r -> is(r, Role.ROLE_LEADER)),
          new Metric("failed", "Whether the replica stopped itself.", r -> is(r, Role.ROLE_FAILED)),
          new Metric("term", "The replica's term.", ReplicaStatus::getTerm),
          new Metric("commit_index", "Last index known committed.", ReplicaStatus::getCommitIndex),
          new Metric("applied_index", "Last index applied.", ReplicaStatus::getAppliedIndex),
          new Metric("first_index", "First index still in the log.", ReplicaStatus::getFirstIndex),
          new Metric("last_index", "Last index in the log.", ReplicaStatus::getLastIndex),
          new Metric(
              "elections_total", "Campaigns this replica started.", ReplicaStatus::getElections),
          new Metric(
              "leader_changes_total", "Changes of leader seen.", ReplicaStatus::getLeaderChanges),
          new Metric("snapshot_sent_total", "Snapshots sent.", ReplicaStatus::getSnapshotsSent),
          new Metric(
              "snapshot_installed_total",
              "Snapshots installed.",
              ReplicaStatus::getSnapshotsInstalled),
          new Metric("voters", "Voters of the membership it knows.", ReplicaStatus::getVotersCount),
          new Metric(
              "learners", "Learners of the membership it knows.", ReplicaStatus::getLearnersCount),
          new Metric(
              "compactions_total", "Compactions of the log.", ReplicaStatus::getCompactions));

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  private StatusMeters() {}

  private static double is(ReplicaStatus replica, Role role) {
    return replica.getRole() == role ? 1 : 0;
  }

  static String scrape(NodeStatus status) {
    StatusMeters meters = new StatusMeters();
    meters.addNode(status);
    return meters.registry.scrape(NodeMeters.CONTENT_TYPE);
  }

  private void addNode(NodeStatus status) {
    // Micrometer strips the suffix _info from its gauges; a native Prometheus metric keeps it.
    Info.builder()
        .name("flotilla_build_info")
        .help("The running version.")
        .labelNames("node", "version")
        .register(registry.getPrometheusRegistry())
        .setLabelValues(status.getName(), status.getVersion());
    Tags tags = Tags.of("node", status.getName());
    double uptime = status.getUptimeMillis() / 1e3;
    add("node_uptime_seconds", "Time since the node started.", tags, uptime);
    add("wal_size_bytes", "The log's size on disk.", tags, (double) status.getWalBytes());
    add("wal_fsyncs_total", "Fsyncs of the log.", tags, (double) status.getFsyncs());
    for (ReplicaStatus replica : status.getReplicasList()) {
      addReplica(replica, tags.and("group", replica.getGroupName()));
    }
  }

  private void addReplica(ReplicaStatus replica, Tags tags) {
    for (Metric metric : REPLICA) {
      add("raft_" + metric.name, metric.help, tags, metric.value.applyAsDouble(replica));
    }
    for (PeerProgress peer : replica.getPeersList()) {
      Tags peerTags = tags.and("peer", "n" + peer.getNode());
      add(
          "raft_peer_lag_entries",
          "Entries the peer has still to acknowledge.",
          peerTags,
          (double) Math.max(0, replica.getLastIndex() - peer.getMatchIndex()));
      add(
          "raft_peer_last_contact_seconds",
          "Time since the peer was last heard.",
          peerTags,
          peer.getSinceContactMillis() / 1e3);
    }
  }

  private void add(String name, String help, Tags tags, double value) {
    if (name.endsWith("_total")) {
      // The registry appends the suffix.
      Counter.builder("flotilla_" + name.substring(0, name.lastIndexOf('_')))
          .description(help)
          .tags(tags)
          .register(registry)
          .increment(value);
    } else {
      Gauge.builder("flotilla_" + name, () -> value)
          .description(help)
          .tags(tags)
          .register(registry);
    }
  }
}
