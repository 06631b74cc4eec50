package dev.flotilla.server.node;

import dev.flotilla.balancer.TaskMetrics;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.EngineStateMachine;
import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.proto.admin.v1.MemoryAccount;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.transport.NodeServer;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.CurrentLayout;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.File;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Exports a node's counters, gauges and timers to Prometheus, reading them at each scrape. {@link
 * StatusMeters} exports the metrics that come from the node's status message.
 */
record NodeMeters(
    Supplier<CurrentLayout> layout,
    ClusterConfig.Node self,
    NodeMetrics metrics,
    NodeBudget budget,
    StateMachines machines,
    NodeServer server,
    Network network,
    Supplier<List<MemoryAccount>> memory,
    SecurityMeters security,
    NodeHealthSource health,
    PlacementMeters placement,
    MoveMeters moves,
    LockResolverAdapter locks) {

  String scrape() {
    MetricsPage page = MetricsPage.of(self.name());
    addNodeMetrics(page, metrics);
    addBackgroundMetrics(page);
    addConnectionMetrics(page);
    memory.get().forEach(account -> addAccount(page, account));
    moves.addTo(page);
    locks.addTo(page);
    health.addTo(page);
    placement.addTo(page);
    security.bindTo(page.registry());
    TaskMetrics.register(
        Tasks.PROCESS, page.registry().getPrometheusRegistry(), Labels.of("node", page.node()));
    ClusterConfig config = layout.get().config();
    metrics
        .groups()
        .forEach((id, source) ->
            addGroupMetrics(page.withLabel("group", config.groupName(id)), id, source));
    return page.text() + ProcessMeters.scrape();
  }

  private void addNodeMetrics(MetricsPage page, NodeMetrics source) {
    page.gauge(
        "node_loop_busy_ratio",
        "Fraction of the uptime in which the node's event loop was busy.",
        source.busyRatio(System.nanoTime()));
    page.gauge(
        "node_applier_busy_ratio",
        "Fraction of the uptime in which the node's state machines were busy.",
        source.applierBusyRatio(System.nanoTime()));
    page.counter("node_requests", "Requests accepted from clients.", source.requestsReceived);
    page.counter(
        "node_requests_overloaded",
        "Requests refused because too many were waiting.",
        source.requestsOverloaded);
    page.counter(
        "node_peer_batches_dropped",
        "Batches of peers' messages dropped because too many were waiting; they are sent again.",
        source.peerBatchesDropped);
    page.counter(
        "node_peer_messages_refused",
        "Peers' messages that were malformed, misaddressed or for a group not hosted here.",
        source.peerMessagesRefused);
    page.counter(
        "wal_written_bytes", "Bytes written to the log, padding included.", source.walWrittenBytes);
    page.timer(
        "wal_fsync",
        "Time for one write and fsync of the log, which all groups share.",
        source.fsync);
    page.gauge(
        "node_disk_full",
        "Whether writes are refused because the disk is nearly full.",
        source.diskFull.get());
    File directory = self.directory().toFile();
    page.gauge("disk_usable_bytes", "Free space on the node's disk.", directory.getUsableSpace());
    page.gauge("disk_total_bytes", "Size of the node's disk.", directory.getTotalSpace());
  }

  private void addBackgroundMetrics(MetricsPage page) {
    page.timer(
        "node_client_delay",
        "Time for which batches of clients' requests waited in the node's queues, without fsyncs.",
        metrics.clientDelay);
    page.gauge(
        "node_background_ratio",
        "Fraction of the time that the node's snapshots, backups and other background work may use; 1 while no client waits.",
        budget.share());
    page.counter(
        "move_rest_seconds",
        "Time for which slot migrations were throttled in favour of clients.",
        budget.waitedNanos(BackgroundKind.MOVE) / 1e9);
    for (BackgroundKind kind : BackgroundKind.values()) {
      MetricsPage work = page.withLabel("work", kind.label());
      work.counter(
          "node_background_wait_seconds",
          "Time for which steps of background work were held back in favour of clients.",
          budget.waitedNanos(kind) / 1e9);
      work.gauge(
          "node_background_debt_ratio",
          "How urgent a backlog of background work is. At 1, it gets half of the time under any load.",
          budget.debt(kind));
    }
  }

  private static void addAccount(MetricsPage page, MemoryAccount use) {
    MetricsPage account = page.withLabel("account", use.getName());
    account.gauge(
        "node_memory_bytes", "Heap that an account holds in the node's process.", use.getBytes());
    account.gauge(
        "node_memory_limit_bytes",
        "Heap that an account may hold. The accounts share memory, so their limits do not add up.",
        use.getLimitBytes());
  }

  private void addConnectionMetrics(MetricsPage page) {
    String help =
        "gRPC calls rejected because of a missing or oversized message or an unknown method.";
    server
        .refusedCalls()
        .forEach((code, count) ->
            page.withLabel("code", code.name().toLowerCase(Locale.ROOT))
                .counter("node_calls_refused", help, count));
    page.counter(
        "node_connections_refused",
        "gRPC connections closed by the process because too many were open.",
        network.refusedConnections());
    page.gauge(
        "node_unread_reply_bytes",
        "Replies in the process's memory that clients have not read yet.",
        network.replies().heldBytes());
    page.counter(
        "node_replies_refused",
        "Reads refused by the process because too many replies were unread.",
        network.replies().refused());
    page.counter(
        "node_clients_disconnected",
        "Clients disconnected by the process because they did not read their responses.",
        network.replies().disconnected());
  }

  private void addGroupMetrics(MetricsPage page, int id, GroupMetrics source) {
    page.counter("raft_heartbeats_sent", "Heartbeats sent.", source.heartbeatsSent);
    page.counter("raft_heartbeats_acked", "Heartbeats acknowledged.", source.heartbeatsAcked);
    String help = "Proposals completed.";
    page.withLabel("outcome", "applied").counter("raft_proposals", help, source.proposalsApplied);
    page.withLabel("outcome", "not_applied")
        .counter("raft_proposals", help, source.proposalsNotApplied);
    page.withLabel("outcome", "unknown").counter("raft_proposals", help, source.proposalsUnknown);
    page.gauge(
        "raft_proposals_pending",
        "Requests accepted and not yet completed.",
        source.pendingRequests());
    page.counter(
        "raft_reads",
        "Reads served. A balancer's quorum check (roll call) counts once, however many cached reads it confirms.",
        source.reads);
    page.counter(
        "raft_snapshot_taken", "Checkpoints taken to send as snapshots.", source.snapshotsTaken);
    page.counter(
        "raft_snapshot_failed", "Snapshots that could not be sent.", source.snapshotsFailed);
    page.gauge(
        "raft_waits_for_room",
        "Whether committed entries wait for disk space.",
        source.waitsForSpace.get());
    page.timer("raft_commit", "Time from proposing an entry to its commit.", source.commit);
    page.timer(
        "raft_apply", "Time to apply one batch of entries to the state machine.", source.apply);
    page.timer(
        "raft_snapshot_checkpoint",
        "Time to checkpoint the state machine for a snapshot.",
        source.checkpoint);
    page.timer(
        "raft_snapshot_install",
        "Time to install a snapshot into the state machine.",
        source.install);
    page.timer(
        "raft_state_flush",
        "Time to flush the state machine before a log compaction.",
        source.flush);
    if (machines.current(id) instanceof EngineStateMachine<?> machine) {
      KvEngine.Usage usage = machine.engineUsage();
      page.gauge(
          "state_disk_bytes",
          "Size of the files with the group's keys and history.",
          usage.diskBytes());
      page.counter(
          "state_read_steps",
          "Records and tombstones scanned by reads of the state.",
          usage.readSteps());
      page.counter(
          "state_received_bytes",
          "Bytes written to RocksDB, after repeated writes of a key were merged in memory.",
          usage.writeStats().receivedBytes());
      page.counter(
          "state_written_bytes",
          "Bytes written by RocksDB's flushes and compactions. Divide by the received bytes to get the write amplification.",
          usage.writeStats().writtenBytes());
      page.counter(
          "state_write_stalls",
          "Writes to RocksDB that had to wait for a flush or a compaction.",
          usage.stalls().count());
      page.counter(
          "state_write_stall_seconds",
          "Time that writes to RocksDB have waited for a flush or a compaction.",
          usage.stalls().totalNanos() / 1e9);
    }
    if (machines.current(id) instanceof KvStateMachine) {
      health.hotSlots().addTo(page, id);
    }
    if (machines.current(id) instanceof MvccStateMachine mvcc) {
      page.gauge(
          "mvcc_revision",
          "The newest revision of a group of the kind mvcc.",
          mvcc.stats().revision());
      page.gauge(
          "mvcc_compacted_revision",
          "The oldest revision that can be read from a group of the kind mvcc.",
          mvcc.stats().compactRevision());
    }
  }
}
