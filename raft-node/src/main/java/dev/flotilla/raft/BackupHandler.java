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
 * A running node's interface for backups. Thread-safe, never blocks. Futures fail with a {@link
 * BackupRefusedException}, or as a state machine does; their continuations run on the node's
 * threads and must not block.
 */
public interface BackupHandler {
  /** No hold lasts longer, whatever the caller asks for. */
  int MAX_HOLD_MILLIS = 1_000;

  int MAX_PAGE_BYTES = 4 << 20;

  /**
   * @param millis since 1970
   * @param leads whether the replica leads its group; a follower's time may be behind
   * @param aheadMillis of the voters' clocks; only a leader knows
   */
  record GroupTime(long millis, boolean leads, long aheadMillis) {
    public GroupTime(long millis, boolean leads) {
      this(millis, leads, 0);
    }
  }

  /** Step 1 of a cut: the groups that this node leads keep new proposals back. */
  CompletableFuture<HoldReply> hold(HoldRequest request);

  /** Steps 2 and 3: releases all groups, and confirms the positions that the hold has answered. */
  CompletableFuture<ReleaseReply> release(ReleaseRequest request);

  CompletableFuture<LogPage> readLog(ReadLogRequest request);

  /**
   * Writes a checkpoint of a replica.
   *
   * @param directory a new empty folder on the node's disk, which the caller deletes
   * @return without an id and without the files
   */
  CompletableFuture<OpenedCheckpoint> checkpoint(OpenCheckpointRequest request, String directory);

  /**
   * Keeps the entries that an agent lacks, as far as the limit of the node's log allows. Replaces
   * the agent's earlier order.
   *
   * @param archived by group, the last index that the agent has. It has nothing of other groups
   * @param forMillis after which the agent is forgotten
   */
  void keepLog(String agent, Map<Integer, Long> archived, long forMillis);

  /**
   * Sets what the node's status says about backups.
   *
   * @param clockGroup the group whose time the labels are
   */
  void showProgress(ArchiveProgress progress, int clockGroup);

  /** The same for each target. A handler that can show only one gets the one furthest behind. */
  default void showTargets(Map<String, TargetRecord> targets, int clockGroup) {
    showProgress(
        targets.values().stream()
            .map(TargetRecord::getProgress)
            .min(Comparator.comparingLong(ArchiveProgress::getRestorableMillis))
            .orElse(ArchiveProgress.getDefaultInstance()),
        clockGroup);
  }

  /** Empty when the node has no replica of the group. */
  CompletableFuture<Optional<GroupTime>> timeOf(int group);
}
