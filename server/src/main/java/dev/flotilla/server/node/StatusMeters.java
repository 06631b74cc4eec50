package dev.flotilla.server.node;

import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.admin.v1.BackupTargetStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import io.prometheus.metrics.core.metrics.Info;

/**
 * Exports the Prometheus metrics that are derived from a single status snapshot of a node, and are
 * therefore consistent with each other.
 */
final class StatusMeters {
  private StatusMeters() {}

  static String scrape(NodeStatus status) {
    MetricsPage page = MetricsPage.of(status.getName());
    // Micrometer strips the suffix _info from its gauges; a native Prometheus metric keeps it.
    Info.builder()
        .name("flotilla_build_info")
        .help("The running version.")
        .labelNames("node", "version")
        .register(page.registry().getPrometheusRegistry())
        .setLabelValues(status.getName(), status.getVersion());
    double uptime = status.getUptimeMillis() / 1e3;
    page.gauge("node_uptime_seconds", "Time since the node started.", uptime);
    page.gauge("wal_size_bytes", "The log's size on disk.", status.getWalBytes());
    page.counter("wal_fsyncs", "Fsyncs of the log.", status.getFsyncs());
    status
        .getReplicasList()
        .forEach(
            replica -> addReplicaMetrics(page.withLabel("group", replica.getGroupName()), replica));
    addBackupMetrics(page, status.getBackup());
    return page.text();
  }

  private static void addBackupMetrics(MetricsPage page, BackupStatus backup) {
    page.gauge(
        "backup_restorable_age_seconds",
        "Age of the newest restore point in the target that is furthest behind; +Inf if there is none.",
        ageSeconds(backup, backup.hasRestorableAgeMillis(), backup.getRestorableAgeMillis()));
    page.gauge(
        "backup_age_seconds",
        "Age of the newest complete backup in the target that is furthest behind; +Inf if there is none.",
        ageSeconds(backup, backup.hasBackupAgeMillis(), backup.getBackupAgeMillis()));
    for (BackupTargetStatus each : backup.getTargetsList()) {
      MetricsPage target = page.withLabel("target", each.getName());
      target.gauge(
          "backup_target_restorable_age_seconds",
          "Age of the target's newest restore point; +Inf if there is none.",
          ageSeconds(backup, each.hasRestorableAgeMillis(), each.getRestorableAgeMillis()));
      target.gauge(
          "backup_target_age_limit_seconds",
          "The age at which the target is overdue; +Inf if no further backup is expected.",
          each.getLimitMillis() == 0 ? Double.POSITIVE_INFINITY : each.getLimitMillis() / 1e3);
      target.gauge(
          "backup_target_failing_tasks",
          "Tasks of the target's service that keep failing.",
          each.getFailingTasksCount());
    }
    page.gauge(
        "backup_continuous",
        "Whether backup run should be archiving the log.",
        backup.getContinuous());
    page.gauge(
        "backup_gaps",
        "Gaps in the archived log since the backup agent started.",
        backup.getGaps());
    page.gauge(
        "backup_spooled_bytes",
        "Archived log that is buffered on the backup agent's disk, waiting for upload.",
        backup.getSpooledBytes());
  }

  private static double ageSeconds(BackupStatus status, boolean exists, long ageMillis) {
    // Ages are unknown if a backup's timestamp is in the future, as when this clock is behind.
    if (status.getAgesUnknown()) {
      return Double.NaN;
    }
    return exists ? ageMillis / 1e3 : Double.POSITIVE_INFINITY;
  }

  private static void addReplicaMetrics(MetricsPage page, ReplicaStatus replica) {
    page.gauge("raft_has_leader", "Whether the replica knows a leader.", replica.getLeader() != 0);
    page.gauge(
        "raft_is_leader",
        "Whether the replica is the leader.",
        replica.getRole() == Role.ROLE_LEADER);
    page.gauge(
        "raft_failed",
        "Whether the replica stopped itself.",
        replica.getRole() == Role.ROLE_FAILED);
    page.gauge("raft_term", "The replica's term.", replica.getTerm());
    page.gauge(
        "raft_time_ahead_seconds",
        "On the leader: how far the group's time is ahead of its voters' clocks.",
        replica.getTimeAheadMillis() / 1e3);
    page.gauge("raft_commit_index", "Last index known committed.", replica.getCommitIndex());
    page.gauge("raft_applied_index", "Last index applied.", replica.getAppliedIndex());
    page.gauge("raft_first_index", "First index still in the log.", replica.getFirstIndex());
    page.gauge("raft_last_index", "Last index in the log.", replica.getLastIndex());
    page.gauge("raft_voters", "Voters in the replica's configuration.", replica.getVotersCount());
    page.gauge(
        "raft_learners", "Learners in the replica's configuration.", replica.getLearnersCount());
    page.counter("raft_elections", "Elections this replica started.", replica.getElections());
    page.counter("raft_leader_changes", "Changes of leader seen.", replica.getLeaderChanges());
    page.counter("raft_snapshot_sent", "Snapshots sent.", replica.getSnapshotsSent());
    page.counter(
        "raft_snapshot_installed", "Snapshots installed.", replica.getSnapshotsInstalled());
    page.counter("raft_compactions", "Compactions of the log.", replica.getCompactions());
    page.gauge(
        "kv_keys",
        "Keys, without flushed ones; expired ones count until they are swept.",
        replica.getKeys());
    page.gauge(
        "kv_bytes",
        "Bytes of keys and values, with flushed ones until they are swept; without history and overhead.",
        replica.getStateBytes());
    page.gauge("txn_locks", "Keys that transactions have locked.", replica.getLocks());
    page.gauge(
        "txn_decisions",
        "Committed transactions whose locks in other groups are not known to be resolved.",
        replica.getDecisions());
    page.gauge(
        "txn_oldest_lock_seconds",
        "On the leader: the age of the oldest transaction lock; 0 if there is none.",
        replica.getOldestLockMillis() / 1e3);
    page.gauge(
        "txn_oldest_ordinary_lock_seconds",
        "On the leader: the age of the oldest lock that is not a large Redis command's; 0 if there is none.",
        replica.getOldestOrdinaryLockMillis() / 1e3);
    for (PeerProgress progress : replica.getPeersList()) {
      MetricsPage peer = page.withLabel("peer", "n" + progress.getNode());
      long lag = Math.max(0, replica.getLastIndex() - progress.getMatchIndex());
      double secondsSinceContact = progress.getSinceContactMillis() / 1e3;
      peer.gauge("raft_peer_lag_entries", "Entries the peer has still to acknowledge.", lag);
      peer.gauge(
          "raft_peer_last_contact_seconds",
          "Time since the last message from the peer.",
          secondsSinceContact);
    }
  }
}
