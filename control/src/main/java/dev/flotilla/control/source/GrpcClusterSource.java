package dev.flotilla.control.source;

import static dev.flotilla.control.source.SourceRetries.unavailable;

import dev.flotilla.common.net.Network;
import dev.flotilla.control.source.SourceException.Reason;
import dev.flotilla.control.source.SourceNodes.ReadKind;
import dev.flotilla.control.source.TopologySnapshot.LocatedReplica;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.source.v1.BackupSourceGrpc.BackupSourceBlockingStub;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.OpenCheckpointRequest;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.proto.source.v1.ReadLogRequest;
import dev.flotilla.proto.source.v1.ReadRecordRequest;
import dev.flotilla.proto.source.v1.RecordReply;
import dev.flotilla.proto.source.v1.TakeCutRequest;
import dev.flotilla.proto.source.v1.UpdateRecordRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC implementation of {@link ClusterSource}. The client connects on first use, and discovers
 * nodes beyond its seed addresses.
 */
public final class GrpcClusterSource implements ClusterSource {
  private static final Duration DEFAULT_RETRY_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  /** The timeout for opening a checkpoint, which has to wait for the state machine to flush. */
  private static final Duration CHECKPOINT_TIMEOUT = Duration.ofMinutes(1);

  /**
   * The number of attempts to open a checkpoint that try only the preferred replica. The checkpoint
   * must include the group's commit index as of the first attempt. A follower may learn of that
   * commit only with the next heartbeat, so it gets several attempts.
   */
  private static final int PREFERRED_REPLICA_ATTEMPTS = 6;

  private final SourceNodes nodes;
  private final Duration retryTimeout;

  /**
   * Creates a client from the gRPC addresses of some of the nodes. The network has the caller's
   * certificate if the cluster uses TLS, and the caller closes it.
   */
  public GrpcClusterSource(String clusterId, Collection<String> seeds, Network network) {
    this(clusterId, seeds, network, DEFAULT_RETRY_TIMEOUT);
  }

  /** Creates a client that retries a failing call for {@code retryTimeout}. */
  public GrpcClusterSource(
      String clusterId, Collection<String> seeds, Network network, Duration retryTimeout) {
    this.nodes = new SourceNodes(clusterId, seeds, network);
    this.retryTimeout = retryTimeout;
  }

  @Override
  public ClusterLayout layout() throws SourceException {
    return SourceRetries.run("reach the cluster", retryTimeout, nodes::pollTopology).layout();
  }

  @Override
  public RecordReply readBackupRecord() throws SourceException {
    return callMetaLeader(
        "read the record of backups",
        retryTimeout,
        node -> node.readRecord(ReadRecordRequest.getDefaultInstance()));
  }

  @Override
  public WriterLease acquireWriterLease(String target, String name, Duration ttl)
      throws SourceException {
    // The random token makes the holder's requests safe to repeat.
    UpdateRecordRequest requestTemplate =
        UpdateRecordRequest.newBuilder()
            .setTarget(target)
            .setName(name)
            .setToken(new SecureRandom().nextLong(1, Long.MAX_VALUE))
            .setTtlMillis(Math.toIntExact(ttl.toMillis()))
            .build();
    return new GrpcWriterLease(
        (request, timeout) ->
            callMetaLeader("change the target", timeout, node -> node.updateRecord(request)),
        requestTemplate,
        retryTimeout);
  }

  /**
   * Removes a target from the backup record, if present. Fails with {@code LEASE_TAKEN} while a
   * writer holds the target's lease.
   */
  public void retire(String target) throws SourceException {
    UpdateRecordRequest request =
        UpdateRecordRequest.newBuilder()
            .setStep(UpdateRecordRequest.Step.STEP_RETIRE)
            .setTarget(target)
            .build();
    var _ = callMetaLeader("retire the target", retryTimeout, node -> node.updateRecord(request));
  }

  @Override
  public Cut takeCut() throws SourceException {
    return callMetaLeader(
        "take a consistent cut",
        retryTimeout,
        node -> node.takeCut(TakeCutRequest.getDefaultInstance()));
  }

  private <T> T callMetaLeader(
      String purpose, Duration timeout, Function<BackupSourceBlockingStub, T> call)
      throws SourceException {
    return SourceRetries.run(
        purpose,
        timeout,
        attempt -> {
          LocatedReplica leader =
              nodes
                  .topology(attempt)
                  .metaLeader()
                  .orElseThrow(() -> unavailable("meta has no leader"));
          return call.apply(nodes.stub(leader.address(), CALL_TIMEOUT));
        });
  }

  @Override
  public SourceCheckpoint checkpoint(int group, int preferredNode) throws SourceException {
    AtomicLong minIndex = new AtomicLong();
    return SourceRetries.run(
        "take a checkpoint of group " + group,
        retryTimeout,
        attempt -> {
          List<LocatedReplica> replicas = replicasOf(nodes.pollTopology(attempt), group);
          // Keep the commit index of the first poll as the required index. If each retry required
          // the latest commit, a follower under load would never reach it.
          minIndex.compareAndSet(
              0, replicas.stream().mapToLong(r -> r.replica().getCommitIndex()).max().orElse(0));
          List<LocatedReplica> choices =
              replicas.stream()
                  .sorted(
                      Comparator.comparing(
                              (LocatedReplica r) -> r.node().status().getNode() != preferredNode)
                          .thenComparing(LocatedReplica::isLeader))
                  .limit(attempt < PREFERRED_REPLICA_ATTEMPTS ? 1 : replicas.size())
                  .toList();
          return open(
              choices,
              OpenCheckpointRequest.newBuilder()
                  .setGroup(group)
                  .setMinIndex(minIndex.get())
                  .build());
        });
  }

  private SourceCheckpoint open(List<LocatedReplica> choices, OpenCheckpointRequest request) {
    StatusRuntimeException failure = unavailable("no replica answers");
    for (LocatedReplica choice : choices) {
      try {
        OpenedCheckpoint opened =
            nodes.stub(choice.address(), CHECKPOINT_TIMEOUT).openCheckpoint(request);
        return new GrpcCheckpoint(nodes, choice.address(), opened, retryTimeout);
      } catch (StatusRuntimeException e) {
        failure = e;
      }
    }
    throw failure;
  }

  @Override
  public LogPage readLog(int group, long fromIndex, int maxBytes) throws SourceException {
    ReadLogRequest request =
        ReadLogRequest.newBuilder()
            .setGroup(group)
            .setFromIndex(fromIndex)
            .setMaxBytes(maxBytes)
            .build();
    return SourceRetries.run(
        "read the log of group " + group + " from " + fromIndex,
        retryTimeout,
        attempt -> {
          // The first attempt uses the cached topology, and each retry polls the nodes again.
          TopologySnapshot topology = nodes.topology(attempt);
          if (attempt == 0 && topology.replicasOf(group).isEmpty()) {
            throw unavailable("no replica is known");
          }
          return readPage(replicasOf(topology, group), request, attempt > 0);
        });
  }

  /**
   * Reads a log page from the first replica that can serve it.
   *
   * @param replicasAreFresh whether the replica list was just refreshed; only then is compaction
   *     reported as final, because a stale list may omit a replica that has the entries
   */
  private LogPage readPage(
      List<LocatedReplica> replicas, ReadLogRequest request, boolean replicasAreFresh)
      throws InterruptedException {
    StatusRuntimeException failure = unavailable("no replica answers");
    @Nullable StatusRuntimeException compacted = null;
    for (LocatedReplica replica : replicas) {
      try {
        LogPage page =
            nodes.read(
                replica.address(), ReadKind.LOG, CALL_TIMEOUT, node -> node.readLog(request));
        if (!page.getFromLeader()) {
          nodes.invalidateTopology();
        }
        // If another replica has compacted the requested entry, the entry exists. An empty page
        // then means that this replica lags, and not that the log ends here.
        if (compacted == null || page.getEntriesCount() > 0) {
          return page;
        }
      } catch (StatusRuntimeException e) {
        failure = e;
        compacted = e.getStatus().getCode() == Status.Code.OUT_OF_RANGE ? e : compacted;
      }
    }
    if (compacted == null) {
      throw failure;
    }
    throw replicasAreFresh ? compacted : unavailable(String.valueOf(compacted.getMessage()));
  }

  private static List<LocatedReplica> replicasOf(TopologySnapshot topology, int group)
      throws SourceException {
    if (topology.isGroupAbsent(group)) {
      throw new SourceException(Reason.NO_SUCH_GROUP, "The cluster has no group " + group + ".");
    }
    return topology.replicasOf(group);
  }

  @Override
  public void close() {
    nodes.close();
  }
}
