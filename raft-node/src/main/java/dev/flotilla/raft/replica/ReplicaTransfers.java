package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.CoreStatus.PeerStatus;
import dev.flotilla.raft.core.Effect.TransferEnded;
import dev.flotilla.raft.core.Input;
import dev.flotilla.raft.core.RaftOptions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts one replica's leadership transfers, chooses their targets by each {@link PeerReport}, and
 * calls their completion callbacks. Confined to the node's event loop thread.
 */
public final class ReplicaTransfers {
  private static final Logger log = LoggerFactory.getLogger(ReplicaTransfers.class);

  /**
   * The delay before a leader with a full disk transfers leadership. The other members need this
   * time to report their disks, which may be full too.
   */
  private static final long DISK_FULL_PAUSE_NANOS = 2_000_000_000L;

  /** Maximum lag in entries for a follower to count as caught up under load. */
  private static final long MAX_LAG = 16;

  private final ReplicaContext context;
  private final Replica replica;
  private final List<Consumer<TransferEnded>> waiting = new ArrayList<>();

  private long nextDiskCheckNanos;

  private OptionalLong requestedNanos = OptionalLong.empty();
  private OptionalLong deposedNanos = OptionalLong.empty();

  ReplicaTransfers(ReplicaContext context, Replica replica) {
    this.context = context;
    this.replica = replica;
  }

  /** Starts a transfer, or waits for the one in progress. Target 0 selects the best follower. */
  public void start(int target, Consumer<TransferEnded> waiter) {
    CoreStatus status = replica.status();
    requestedNanos = OptionalLong.of(context.nowNanos);
    waiting.add(waiter);
    if (!status.transferring()) {
      replica.step(new Input.TransferLeadership(target != 0 ? target : warmSuccessor(status)));
    }
  }

  /** Returns the time since a transfer was requested, which balancing must not undo at once. */
  public OptionalLong sinceRequestedNanos() {
    return since(requestedNanos);
  }

  /** Returns the time since this replica last lost its leadership without a transfer. */
  public OptionalLong sinceDeposedNanos() {
    return since(deposedNanos);
  }

  private OptionalLong since(OptionalLong nanos) {
    return nanos.isEmpty() ? nanos : OptionalLong.of(context.nowNanos - nanos.getAsLong());
  }

  void onLeadershipLost() {
    if (sinceRequestedNanos().orElse(Long.MAX_VALUE)
        > context.options.raft().transferTimeoutNanos()) {
      deposedNanos = OptionalLong.of(context.nowNanos);
    }
  }

  /** Calls every waiter once. One that is added during the calls waits for the next transfer. */
  void onEnded(TransferEnded ended) {
    List<Consumer<TransferEnded>> all = List.copyOf(waiting);
    waiting.clear();
    all.forEach(waiter -> waiter.accept(ended));
  }

  /**
   * Transfers leadership from a node with a full disk to a member with free space. If there is
   * none, the leader stays and still serves reads.
   */
  void startIfDiskFull() {
    if (!replica.isLeader() || !context.disk.isFull(context.nowNanos)) {
      nextDiskCheckNanos = context.nowNanos + DISK_FULL_PAUSE_NANOS;
      return;
    }
    if (context.nowNanos - nextDiskCheckNanos < 0) {
      return;
    }
    nextDiskCheckNanos = context.nowNanos + DISK_FULL_PAUSE_NANOS;
    CoreStatus status = replica.status();
    votersWithSpace(status)
        .filter(peer -> peer.matchIndex() == status.lastIndex())
        .min(Comparator.comparingLong(PeerStatus::sinceContactNanos))
        .ifPresent(peer -> {
          log.warn(
              "{} {}: disk full, transferring leadership to node {}",
              context.options.name(),
              replica.name,
              peer.node());
          replica.step(new Input.TransferLeadership(peer.node()));
        });
  }

  /**
   * Chooses a successor whose JVM has warmed up. If one caught-up follower has run much longer than
   * another, returns the one with the longest uptime. Otherwise returns 0, which leaves the choice
   * to the Raft core. Reported uptimes are capped at one minute, and the shortest round trip breaks
   * ties.
   */
  private int warmSuccessor(CoreStatus status) {
    List<Integer> byUptime =
        votersWithSpace(status)
            .filter(peer -> isCaughtUp(peer, status.lastIndex(), context.options.raft()))
            .map(PeerStatus::node)
            .sorted(
                Comparator.comparingInt((Integer node) -> context.reportOf(node).uptimeMillis())
                    .thenComparingLong(node -> -context.env.transport().wanRttNanos(node)))
            .toList();
    if (byUptime.isEmpty()) {
      return 0;
    }
    int shortest = context.reportOf(byUptime.getFirst()).uptimeMillis();
    return context.reportOf(byUptime.getLast()).isWarmerThan(shortest) ? byUptime.getLast() : 0;
  }

  private static boolean isCaughtUp(PeerStatus peer, long lastIndex, RaftOptions options) {
    long lag = lastIndex - peer.matchIndex();
    // In an idle group, less frequent node-to-node keep-alives replace the heartbeats.
    return lag == 0
        ? peer.sinceContactNanos() < 2 * options.keepAliveNanos()
        : lag <= MAX_LAG
            && peer.state().equals("replicate")
            && peer.sinceContactNanos() < options.heartbeatNanos();
  }

  private Stream<PeerStatus> votersWithSpace(CoreStatus status) {
    return status.peers().stream()
        .filter(peer -> status.membership().voters().contains(peer.node()))
        .filter(peer -> !context.reportOf(peer.node()).diskLow());
  }
}
