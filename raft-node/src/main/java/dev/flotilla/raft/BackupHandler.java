package dev.flotilla.raft;

import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.OpenCheckpointRequest;
import dev.flotilla.proto.source.v1.OpenedCheckpoint;
import dev.flotilla.proto.source.v1.ReadLogRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import dev.flotilla.proto.source.v1.TargetRecord;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A running node's interface for backups. A backup is based on a consistent cut (one log position
 * per group), and is written by an agent (a backup process) to a target (a storage location).
 *
 * <p>The methods are thread-safe and never block. Futures fail with a {@link
 * BackupRefusedException} or with the state machine's exception. Their continuations run on the
 * node's threads and must not block.
 */
public interface BackupHandler {
  /** The maximum time for which {@link #hold} delays proposals, whatever the caller requests. */
  int MAX_HOLD_MILLIS = 1_000;

  /** The maximum size of the log entries that one call of {@link #readLog} may request. */
  int MAX_PAGE_BYTES = 4 << 20;

  /**
   * A replica's view of its group's clock, the replicated wall-clock time with which the leader
   * timestamps entries. That clock never goes back, so a leader with a fast wall clock leaves it
   * ahead.
   *
   * @param millis the time in milliseconds since 1970
   * @param leads whether the replica is the leader. A follower's time may be behind
   * @param aheadMillis how far the time is ahead of the voters' wall clocks, which only a leader
   *     knows
   */
  record GroupTime(long millis, boolean leads, long aheadMillis) {
    public GroupTime(long millis, boolean leads) {
      this(millis, leads, 0);
    }
  }

  /**
   * Begins a cut: the groups that this node leads delay new proposals, and report where their logs
   * end.
   */
  CompletableFuture<HoldReply> hold(HoldRequest request);

  /**
   * Completes a cut: resumes proposals in all groups. Confirms each position that {@link #hold}
   * returned if the log has not grown since, the entry is committed, and this node is still the
   * leader.
   */
  CompletableFuture<ReleaseReply> release(ReleaseRequest request);

  CompletableFuture<LogPage> readLog(ReadLogRequest request);

  /**
   * Writes a checkpoint of a replica.
   *
   * @param directory a new, empty directory on the node's disk, which the caller deletes
   * @return the checkpoint's description, without its id and file list
   */
  CompletableFuture<OpenedCheckpoint> checkpoint(OpenCheckpointRequest request, String directory);

  /**
   * Retains the log entries that an agent has not archived yet, as far as the size limit of the
   * node's log allows. Replaces the agent's earlier request.
   *
   * @param archived the last archived index of each group. Nothing has been archived of groups that
   *     are not listed
   * @param ttlMillis the time after which the request expires
   */
  void keepLog(String agent, Map<Integer, Long> archived, long ttlMillis);

  /**
   * Sets the backup progress that the node's status reports.
   *
   * @param clockGroup the group on whose clock the backup timestamps are measured
   */
  void showProgress(ArchiveProgress progress, int clockGroup);

  /**
   * Sets the backup progress of each target. The default implementation reports only the target
   * that is furthest behind.
   */
  default void showTargets(Map<String, TargetRecord> targets, int clockGroup) {
    showProgress(
        targets.values().stream()
            .map(TargetRecord::getProgress)
            .min(Comparator.comparingLong(ArchiveProgress::getRestorableMillis))
            .orElse(ArchiveProgress.getDefaultInstance()),
        clockGroup);
  }

  /** Returns a group's time, or empty if the node has no replica of the group. */
  CompletableFuture<Optional<GroupTime>> timeOf(int group);
}
