package dev.flotilla.raft.snapshot;

import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.SnapshotProgress;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.Transport;
import java.util.function.LongSupplier;

/**
 * The resources that all snapshot transfers of a node share. Their messages are called bulk
 * messages, and travel separately from Raft's. The background budget is shared with backups.
 */
record TransferContext(
    int self,
    Disk disk,
    Transport transport,
    TokenBucket rateLimiter,
    NodeBudget backgroundBudget,
    SnapshotExchange.Options options,
    LongSupplier transferIds) {
  BulkMessage.Builder envelope(int group, int to, long term) {
    return BulkMessage.newBuilder().setGroup(group).setFrom(self).setTo(to).setTerm(term);
  }

  /** Reports progress to the sender of a snapshot. Returns false if the message was dropped. */
  boolean report(int group, int to, long term, SnapshotProgress.Builder progress) {
    progress.setBackgroundPercent(backgroundBudget.reportedPercent());
    return transport.sendBulk(to, envelope(group, to, term).setProgress(progress).build());
  }
}
