package dev.flotilla.launcher.node;

import dev.flotilla.mvcc.MvccStateMachine;
import dev.flotilla.net.Network;
import dev.flotilla.net.ReplyBudget;
import dev.flotilla.raft.DurationStat;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.transport.NodeServer;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.File;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * A node's counters and timers as Micrometer meters, read at each scrape.
 *
 * <p>The node's timers already are histograms with power-of-two buckets. They are exported
 * directly, because Micrometer's own timers would measure everything a second time.
 */
final class NodeMeters {
  static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  /** The smallest bucket ends at 16 µs, the largest at 17 s. */
  private static final int FIRST_POWER = 14;

  private static final int LAST_POWER = 34;
  private static final double NANOS_PER_SECOND = 1e9;

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final String node;
  private final IntFunction<String> groupName;
  private final NodeMetrics metrics;

  NodeMeters(String node, IntFunction<String> groupName, NodeMetrics metrics) {
    this.node = node;
    this.groupName = groupName;
    this.metrics = metrics;
    registry.config().commonTags("node", node);
    timer(
        "flotilla_wal_fsync_duration_seconds",
        "One write and fsync of the log, for all groups.",
        Map.of(Labels.of("node", node), metrics.fsync));
    groupTimer(
        "flotilla_raft_commit_duration_seconds",
        "From proposing an entry to its commit.",
        of -> of.commit);
    groupTimer(
        "flotilla_raft_apply_duration_seconds",
        "One page of entries applied to the state machine.",
        of -> of.apply);
    groupTimer(
        "flotilla_raft_snapshot_checkpoint_duration_seconds",
        "One checkpoint of the state machine taken for a snapshot.",
        of -> of.checkpoint);
    groupTimer(
        "flotilla_raft_snapshot_install_duration_seconds",
        "One snapshot installed into the state machine.",
        of -> of.install);
    groupTimer(
        "flotilla_raft_state_flush_duration_seconds",
        "One flush of the state machine before a compaction.",
        of -> of.flush);
    metrics.groups().forEach(this::group);
    node();
  }

  private void node() {
    gauge(
        "flotilla_node_loop_busy_ratio",
        "Share of the time since the start in which the node's loop was busy.",
        () -> metrics.busyRatio(System.nanoTime()));
    gauge(
        "flotilla_node_applier_busy_ratio",
        "Share of the time since the start in which the node's state machines were busy.",
        () -> metrics.applierBusyRatio(System.nanoTime()));
    gauge(
        "flotilla_node_disk_full",
        "Whether writes are refused because the disk is nearly full.",
        () -> metrics.diskFull.get() ? 1 : 0);
    counter("flotilla_node_requests", "Requests accepted from clients.", metrics.requestsReceived);
    counter(
        "flotilla_node_requests_overloaded",
        "Requests refused because too many were waiting.",
        metrics.requestsOverloaded);
    counter(
        "flotilla_node_peer_batches_dropped",
        "Batches of peers' messages dropped because too many were waiting; they are sent again.",
        metrics.peerBatchesDropped);
    counter(
        "flotilla_node_peer_messages_refused",
        "Peers' messages that were malformed, misaddressed or for a group not hosted here.",
        metrics.peerMessagesRefused);
    counter(
        "flotilla_wal_written_bytes",
        "Bytes written to the log, padding included.",
        metrics.walWrittenBytes);
  }

  private void gauge(String name, String help, Supplier<Number> value, Tag... labels) {
    Gauge.builder(name, value).description(help).tags(List.of(labels)).register(registry);
  }

  /**
   * @param count held weakly, so the caller must keep a reference
   */
  private void counter(String name, String help, AtomicLong count, Tag... labels) {
    FunctionCounter.builder(name, count, AtomicLong::doubleValue)
        .description(help)
        .tags(List.of(labels))
        .register(registry);
  }

  void disk(Path directory) {
    File folder = directory.toFile();
    gauge("flotilla_disk_usable_bytes", "Free space on the node's disk.", folder::getUsableSpace);
    gauge("flotilla_disk_total_bytes", "Size of the node's disk.", folder::getTotalSpace);
  }

  void add(MeterBinder meters) {
    meters.bindTo(registry);
  }

  /** Registers size and revision gauges for each state machine. */
  void states(Map<Integer, StateMachine> machines) {
    machines.forEach((id, machine) -> {
      Tag group = Tag.of("group", groupName.apply(id));
      gauge(
          "flotilla_kv_keys",
          "Keys stored; expired ones count until they are swept.",
          () -> machine.size().keys(),
          group);
      gauge(
          "flotilla_kv_bytes",
          "Bytes of all keys and values stored, without history and overhead.",
          () -> machine.size().bytes(),
          group);
      if (machine instanceof MvccStateMachine mvcc) {
        gauge(
            "flotilla_mvcc_revision",
            "The newest revision of a group of the kind mvcc.",
            () -> mvcc.stats().revision(),
            group);
        gauge(
            "flotilla_mvcc_compacted_revision",
            "The oldest revision that can be read from a group of the kind mvcc.",
            () -> mvcc.stats().compactRevision(),
            group);
      }
    });
  }

  void connections(NodeServer server, Network network) {
    server
        .refusedCalls()
        .forEach((code, count) ->
            counter(
                "flotilla_node_calls_refused",
                "gRPC calls ended with an error: no message, too large, unknown.",
                count,
                Tag.of("code", code.name().toLowerCase(Locale.ROOT))));
    FunctionCounter.builder(
            "flotilla_node_connections_refused", network, Network::refusedConnections)
        .description("gRPC connections closed by the process because too many were open.")
        .register(registry);
    ReplyBudget replies = network.replies();
    gauge(
        "flotilla_node_unread_reply_bytes",
        "Replies in the process's memory that clients have not read yet.",
        replies::heldBytes);
    FunctionCounter.builder("flotilla_node_replies_refused", replies, ReplyBudget::refused)
        .description("Reads refused by the process because too many replies were unread.")
        .register(registry);
    FunctionCounter.builder(
            "flotilla_node_clients_disconnected", replies, ReplyBudget::disconnected)
        .description("Clients disconnected by the process because they did not read.")
        .register(registry);
  }

  String scrape() {
    return registry.scrape(CONTENT_TYPE);
  }

  private void group(int id, GroupMetrics of) {
    Tag group = Tag.of("group", groupName.apply(id));
    counter("flotilla_raft_heartbeats_sent", "Heartbeats sent.", of.heartbeatsSent, group);
    counter("flotilla_raft_heartbeats_acked", "Answers to heartbeats.", of.heartbeatsAcked, group);
    proposals(group, "applied", of.proposalsApplied);
    proposals(group, "not_applied", of.proposalsNotApplied);
    proposals(group, "unknown", of.proposalsUnknown);
    counter("flotilla_raft_reads", "Queries answered.", of.reads, group);
    counter(
        "flotilla_raft_snapshot_taken",
        "Checkpoints taken to send as snapshots.",
        of.snapshotsTaken,
        group);
    counter(
        "flotilla_raft_snapshot_failed",
        "Snapshots that could not be sent.",
        of.snapshotsFailed,
        group);
    gauge(
        "flotilla_raft_proposals_pending",
        "Requests accepted and not answered yet.",
        of::pendingRequests,
        group);
    gauge(
        "flotilla_raft_waits_for_room",
        "Whether committed entries wait for disk space.",
        () -> of.waitsForSpace.get() ? 1 : 0,
        group);
  }

  private void proposals(Tag group, String outcome, AtomicLong count) {
    counter(
        "flotilla_raft_proposals", "Commands answered.", count, group, Tag.of("outcome", outcome));
  }

  private void groupTimer(String name, String help, Function<GroupMetrics, DurationStat> timerOf) {
    Map<Labels, DurationStat> timers = new LinkedHashMap<>();
    metrics
        .groups()
        .forEach((group, of) ->
            timers.put(
                Labels.of("node", node, "group", groupName.apply(group)), timerOf.apply(of)));
    timer(name, help, timers);
  }

  private void timer(String name, String help, Map<Labels, DurationStat> timers) {
    registry
        .getPrometheusRegistry()
        .register(() -> {
          HistogramSnapshot.Builder histogram = HistogramSnapshot.builder().name(name).help(help);
          timers.forEach((labels, stat) -> histogram.dataPoint(point(labels, stat)));
          return histogram.build();
        });
  }

  private static HistogramDataPointSnapshot point(Labels labels, DurationStat stat) {
    ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
    long count = 0;
    for (int power = 0; power < Long.SIZE; power++) {
      if (power >= FIRST_POWER && power <= LAST_POWER) {
        buckets.bucket((1L << power) / NANOS_PER_SECOND, count);
        count = 0;
      }
      count += stat.inBucket(power);
    }
    buckets.bucket(Double.POSITIVE_INFINITY, count);
    return HistogramDataPointSnapshot.builder()
        .labels(labels)
        .classicHistogramBuckets(buckets.build())
        .sum(stat.totalNanos() / NANOS_PER_SECOND)
        .build();
  }
}
