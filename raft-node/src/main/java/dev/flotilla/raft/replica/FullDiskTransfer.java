package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Input;
import java.util.Comparator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves leadership away from a node that has no room for commands, to a member that has. Without
 * such a member the leader stays: it still serves reads.
 */
final class FullDiskTransfer {
  private static final Logger log = LoggerFactory.getLogger(FullDiskTransfer.class);

  /** By then the other members have measured and reported their disks, which may be full too. */
  private static final long PAUSE_NANOS = 2_000_000_000L;

  private final ReplicaContext context;

  /** When to look for a successor next. */
  private long nextNanos;

  FullDiskTransfer(ReplicaContext context) {
    this.context = context;
  }

  void tick(Replica replica) {
    if (!replica.leads() || !context.disk.isFull(context.nowNanos)) {
      nextNanos = context.nowNanos + PAUSE_NANOS;
      return;
    }
    if (context.nowNanos - nextNanos < 0) {
      return;
    }
    nextNanos = context.nowNanos + PAUSE_NANOS;
    CoreStatus status = replica.status();
    status.peers().stream()
        .filter(peer -> status.membership().voters().contains(peer.node()))
        .filter(peer ->
            peer.matchIndex() == status.lastIndex() && !context.reportOf(peer.node()).diskLow())
        .min(Comparator.comparingLong(CoreStatus.PeerStatus::sinceContactNanos))
        .ifPresent(peer -> {
          log.warn(
              "{} {}: no room for commands, transferring leadership to node {}, which has",
              context.options.name(),
              replica.name,
              peer.node());
          replica.step(new Input.TransferLeadership(peer.node()));
        });
  }
}
