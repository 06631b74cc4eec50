package dev.flotilla.raft.snapshot;

import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.SnapshotProgress;
import dev.flotilla.proto.task.NodeBudget;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.Transport;
import java.util.function.LongSupplier;

/** What all snapshot transfers of a node share. */
record TransferContext(
    int self,
    Disk disk,
    Transport transport,
    TokenBucket bucket,
    NodeBudget budget,
    SnapshotExchange.Options options,
    LongSupplier transferNumbers) {
  BulkMessage.Builder envelope(int group, int to, long term) {
    return BulkMessage.newBuilder().setGroup(group).setFrom(self).setTo(to).setTerm(term);
  }

  /** Reports to the sender of a snapshot; false when the message was dropped. */
  boolean report(int group, int to, long term, SnapshotProgress.Builder progress) {
    return transport.sendBulk(to, envelope(group, to, term).setProgress(progress).build());
  }
}
