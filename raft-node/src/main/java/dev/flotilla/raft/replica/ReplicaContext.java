package dev.flotilla.raft.replica;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.raft.NodeEnvironment;
import dev.flotilla.raft.NodeEvents;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.apply.ApplyExecutor;
import dev.flotilla.raft.apply.SnapshotWorker;
import dev.flotilla.raft.env.Clock;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;

/** The services and state that a node's replicas share. Confined to the event loop's thread. */
public final class ReplicaContext {
  private static final long SILENT_NANOS = 2_000_000_000L;

  public final NodeOptions options;
  public final NodeAddresses addresses;

  public final NodeEnvironment env;

  public final Clock clock;
  public final NodeMetrics metrics;
  public final PeerOutbox peers;
  public final ApplyExecutor applier;
  public final SnapshotWorker snapshots;
  public final DiskSpaceMonitor disk;
  public final NodeBudget budget;

  public final NodeEvents events;

  final WallClocks wallClocks;

  public final ActiveReplicas activeReplicas = new ActiveReplicas();

  final ElectionRateLimiter electionLimiter = new ElectionRateLimiter();

  public final LogRetention backupRetention = new LogRetention();

  public final ReplyOutbox replies = new ReplyOutbox();

  /** The replicas whose committed entries wait for memory, longest wait first. */
  final SequencedSet<Replica> waitingToApply = new LinkedHashSet<>();

  /** The latest status received from each other node. */
  private final Map<Integer, PeerReport> reports = new HashMap<>();

  /** When each other node last reported a limit on its background work. */
  private final Map<Integer, Long> reportedNanos = new HashMap<>();

  /** The monotonic time for all inputs of one pass. Updated again after each fsync. */
  public long nowNanos;

  /**
   * When the last fsync ended. Waiting for an fsync is no queueing delay, because it takes as long
   * without any background work.
   */
  public long syncedNanos;

  public ReplicaContext(
      NodeOptions options,
      NodeEnvironment env,
      NodeMetrics metrics,
      NodeEvents events,
      ApplyExecutor applier,
      SnapshotWorker snapshots,
      NodeBudget budget) {
    this.options = options;
    this.addresses = new NodeAddresses(options);
    this.env = env;
    this.clock = env.clock();
    this.metrics = metrics;
    this.applier = applier;
    this.snapshots = snapshots;
    this.budget = budget;
    this.disk = new DiskSpaceMonitor(env.disk(), options, metrics, events);
    this.peers = new PeerOutbox(env.transport(), clock, disk, budget);
    this.events = events;
    this.wallClocks = new WallClocks(options.node(), clock);
    this.nowNanos = clock.nanoTime();
    this.syncedNanos = nowNanos;
  }

  public boolean anyWaitsToApply() {
    return !waitingToApply.isEmpty();
  }

  /** Offers free memory to the replicas that wait for it, before the others can take it. */
  public void resumeApplying() {
    if (anyWaitsToApply()) {
      for (Replica replica : List.copyOf(waitingToApply)) {
        activeReplicas.add(replica);
        replica.submitCommitted();
      }
    }
  }

  public void recordReport(int node, PeerReport report) {
    reports.put(node, report);
    if (report.backgroundShare() < 1) {
      reportedNanos.put(node, nowNanos);
    }
    budget.recordPeersShare(leastBackgroundShare(reports.keySet()));
    if (report.wallMillis() > 0) {
      wallClocks.record(node, report.wallMillis(), nowNanos);
    }
  }

  /** Returns the least background share among these nodes, leaving out those that are silent. */
  double leastBackgroundShare(Collection<Integer> nodes) {
    double least = 1;
    for (int node : nodes) {
      if (nowNanos - reportedNanos.getOrDefault(node, nowNanos) < SILENT_NANOS) {
        least = Math.min(least, reportOf(node).backgroundShare());
      }
    }
    return least;
  }

  boolean anyPeerLags(int group) {
    for (PeerReport report : reports.values()) {
      if (report.laggingGroups().contains(group)) {
        return true;
      }
    }
    return false;
  }

  PeerReport reportOf(int node) {
    return reports.getOrDefault(node, PeerReport.NONE);
  }

  /** Returns whether this node started much later than the other, so its JVM is less warmed up. */
  public boolean isLessWarmedUpThan(int node) {
    return reportOf(node).isWarmerThan(peers.uptimeMillis());
  }
}
