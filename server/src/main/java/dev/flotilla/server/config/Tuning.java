package dev.flotilla.server.config;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.mvcc.MvccSettings;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.log.WalOptions;
import dev.flotilla.raft.snapshot.SnapshotExchange;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The {@code timings}, {@code limits}, {@code reads} and {@code placement} sections of the cluster
 * file, and their conversion to the options of a node's components. Each record component is a key
 * that {@code docs/reference/configuration.md} describes. A {@code long} is a size in bytes, and an
 * {@code int} is a count.
 */
public record Tuning(
    Timings timings, Limits limits, Reads reads, @Nullable PlacementSection placement) {
  public static final Tuning DEFAULT = ClusterYaml.defaults(Tuning.class);

  /** A bound on a command's fields besides key and value: its id, condition and framing. */
  private static final int COMMAND_OVERHEAD_BYTES = 12 << 10;

  /**
   * The payload size that is always allowed, so that a client's batch of writes fits into one
   * command however low the value size limit is.
   */
  private static final int BATCH_BYTES = 96 << 10;

  /**
   * The heap size below which the default queue limits are reduced. The defaults assume 256 MiB,
   * for which the garbage collector reports a little less.
   */
  private static final long SMALL_HEAP_BYTES = 224 << 20;

  /**
   * The {@code timings} section. A read lease is {@code leaseMargin} shorter than the minimum
   * election timeout, {@code leaderLostElection} is the election timeout after the connection to
   * the leader breaks, and a snapshot transfer is abandoned after {@code snapshotStall} without
   * progress.
   */
  public record Timings(
      @Setting("50ms") Duration heartbeat,
      @Setting("500ms") Duration electionTimeoutMin,
      @Setting("1s") Duration electionTimeoutMax,
      @Setting("100ms") Duration leaseMargin,
      @Setting("5s") Duration requestTimeout,
      @Nullable Duration leaderLostElection,
      @Nullable Duration leadershipTransfer,
      @Nullable Duration snapshotStall) {

    public Timings {
      InvalidSetting.throwUnless(
          electionTimeoutMin.compareTo(heartbeat.multipliedBy(2)) >= 0,
          "election-timeout-min",
          "expected at least two heartbeats, so that one may be lost");
      InvalidSetting.throwUnless(
          electionTimeoutMax.compareTo(electionTimeoutMin) > 0,
          "election-timeout-max",
          "expected more than election-timeout-min, so that timeouts can be randomised");
      InvalidSetting.throwUnless(
          leaseMargin.compareTo(electionTimeoutMin) < 0,
          "lease-margin",
          "expected less than election-timeout-min");
      InvalidSetting.throwUnless(
          requestTimeout.compareTo(Duration.ofMinutes(10)) <= 0,
          "request-timeout",
          "expected at most 10m");
    }
  }

  /**
   * The {@code limits} section. A <i>mailbox</i> holds one group's unanswered requests on a node,
   * and {@code peerBytes} limits the queued messages from other nodes. A Raft log is compacted
   * after growing by {@code compactBytes} or {@code compactEntries}, and retains {@code keepBytes}
   * for slow followers. An etcd-style group's auto-compaction keeps at least {@code
   * historyRevisions}.
   */
  public record Limits(
      @Setting(value = "4KiB", min = "1", max = "64KiB") long keyBytes,
      @Setting(min = "1", max = "512MiB") @Nullable Long valueBytes,
      @Setting(value = "64MiB", min = "2MiB", max = "4GiB") long mailboxBytes,
      @Setting(value = "16384", min = "1", max = "1048576") int mailboxRequests,
      @Setting(value = "32MiB", min = "1MiB", max = "1GiB") long uncommittedBytes,
      @Setting(value = "8MiB", min = "1MiB", max = "1GiB") long logCacheBytes,
      @Setting(value = "16MiB", min = "64KiB", max = "1GiB") long segmentBytes,
      @Setting(value = "16MiB", min = "64KiB", max = "1024GiB") long compactBytes,
      @Setting(value = "50000", min = "100", max = "2147483647") int compactEntries,
      @Setting(value = "4MiB", min = "0", max = "1024GiB") long keepBytes,
      @Setting(value = "256MiB", min = "1MiB", max = "1024GiB") long walBytes,
      @Setting(value = "64MiB", min = "0", max = "1024GiB") long diskReserveBytes,
      @Setting(value = "64MiB", min = "0", max = "1024GiB") long snapshotBytesPerSecond,
      @Setting(min = "1", max = "2147483647") @Nullable Integer historyRevisions,
      @Setting(min = "1MiB", max = "4GiB") @Nullable Long peerBytes,
      @Setting(min = "4", max = "1000000") @Nullable Integer redisConnections) {

    public Limits {
      InvalidSetting.throwUnless(
          mailboxBytes
              >= keyBytes
                  + (valueBytes == null ? 0 : Math.min(valueBytes, ValueLimits.MAX_BYTES))
                  + COMMAND_OVERHEAD_BYTES,
          "mailbox-bytes",
          "expected more than key-bytes and value-bytes together, so that the largest write fits");
      InvalidSetting.throwUnless(
          walBytes >= segmentBytes,
          "wal-bytes",
          "expected at least segment-bytes: the log has one file or more");
    }

    /** Returns the largest value that this process accepts. The cluster's limit may be lower. */
    public int maxValueBytes() {
      return valueBytes == null
          ? ValueLimits.MAX_BYTES
          : (int) Math.min(valueBytes, ValueLimits.MAX_BYTES);
    }
  }

  /** The {@code reads} section, which says whether leaders may serve reads under a lease. */
  public record Reads(@Setting("false") boolean lease) {}

  /** Returns a copy in which {@code limits.value-bytes} is not set. */
  public Tuning withoutValueLimit() {
    Limits newLimits =
        new Limits(
            limits.keyBytes,
            null,
            limits.mailboxBytes,
            limits.mailboxRequests,
            limits.uncommittedBytes,
            limits.logCacheBytes,
            limits.segmentBytes,
            limits.compactBytes,
            limits.compactEntries,
            limits.keepBytes,
            limits.walBytes,
            limits.diskReserveBytes,
            limits.snapshotBytesPerSecond,
            limits.historyRevisions,
            limits.peerBytes,
            limits.redisConnections);
    return new Tuning(timings, newLimits, reads, placement);
  }

  /** Returns the Raft options without any reduction for a small heap. */
  public RaftOptions raft() {
    return raft(Long.MAX_VALUE);
  }

  public RaftOptions raft(long heapBytes) {
    RaftOptions base = RaftOptions.DEFAULT;
    return new RaftOptions(
        timings.heartbeat.toNanos(),
        timings.electionTimeoutMin.toNanos(),
        timings.electionTimeoutMax.toNanos(),
        // The election timeout is shorter after the connection to the leader breaks, because the
        // leader has probably failed.
        nanosOrDefault(timings.leaderLostElection, timings.electionTimeoutMin.toNanos() * 3 / 10),
        base.maxAppendBytes(),
        base.maxInflightBytes(),
        base.maxInflightAppends(),
        queueLimit(limits.uncommittedBytes, DEFAULT.limits.uncommittedBytes, heapBytes),
        queueLimit(limits.logCacheBytes, DEFAULT.limits.logCacheBytes, heapBytes),
        // The transfer timeout bounds an outage: a group serves no requests during a transfer.
        nanosOrDefault(timings.leadershipTransfer, timings.electionTimeoutMax.toNanos()),
        reads.lease,
        timings.leaseMargin.toNanos(),
        base.quiesce());
  }

  /** Returns the replica placement settings that a new cluster stores in its metadata group. */
  public PlacementSettings initialPlacement() {
    return placement == null ? PlacementSettings.DEFAULT : placement.settings();
  }

  /** Returns the name of this node's node set, or an empty string if none is set. */
  public String nodeSet() {
    String set = placement == null ? null : placement.nodeSet();
    return set == null ? "" : set;
  }

  public WalOptions wal() {
    return new WalOptions(limits.segmentBytes);
  }

  public SnapshotExchange.Options snapshots() {
    SnapshotExchange.Options base = SnapshotExchange.Options.DEFAULT;
    return new SnapshotExchange.Options(
        base.chunkBytes(),
        base.windowChunks(),
        limits.snapshotBytesPerSecond,
        nanosOrDefault(timings.snapshotStall, base.stallNanos()));
  }

  /** Returns a queue's size limit. Only the default is divided by four on a small heap. */
  private static long queueLimit(long bytes, long defaultBytes, long heapBytes) {
    return bytes == defaultBytes && heapBytes < SMALL_HEAP_BYTES ? bytes / 4 : bytes;
  }

  private static long nanosOrDefault(@Nullable Duration configured, long defaultNanos) {
    return configured == null ? defaultNanos : configured.toNanos();
  }

  /**
   * Returns the maximum size of the commands and queries of a sharded ({@code KV}) or etcd-style
   * ({@code MVCC}) group. The state machine's own limits are slightly lower.
   */
  public int maxCommandBytes(GroupKind kind) {
    long payload =
        switch (kind) {
          case KV -> Math.max(BATCH_BYTES, limits.keyBytes + limits.maxValueBytes());
          case MVCC -> MvccSettings.DEFAULT.maxCommandBytes();
        };
    return (int) payload + COMMAND_OVERHEAD_BYTES;
  }

  public NodeOptions.Limits nodeLimits(long heapBytes) {
    NodeOptions.Limits base = NodeOptions.Limits.DEFAULT;
    return new NodeOptions.Limits(
        queueLimit(limits.mailboxBytes, DEFAULT.limits.mailboxBytes, heapBytes),
        limits.mailboxRequests,
        limits.peerBytes == null
            ? queueLimit(base.maxPeerBytes(), base.maxPeerBytes(), heapBytes)
            : limits.peerBytes,
        base.maxEntryBytes(),
        limits.compactBytes,
        limits.compactEntries,
        limits.keepBytes,
        limits.walBytes,
        (int) timings.requestTimeout.toMillis(),
        limits.diskReserveBytes);
  }
}
