package dev.flotilla.raft.replica;

import dev.flotilla.proto.source.v1.Confirmation;
import dev.flotilla.proto.source.v1.LogEnd;
import dev.flotilla.proto.source.v1.Verdict;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Input;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A leader's part in taking a consistent cut for a backup: one log position per group, at which all
 * logs ended at a common instant. The node that coordinates the cut first has every leader
 * {@linkplain #hold hold} (delay) new writes and report its log end, and then has every leader
 * confirm that position and release the writes. Confined to the node's event loop thread.
 *
 * <p>A position is confirmed if the log ended there from the hold to the release, the replica still
 * led in the same term after the release, and the entry is committed. So at any instant between
 * hold and release, every write that had been acknowledged or read is at or before the position,
 * and no later write is. This guarantee rests on the confirmation alone, and not on timing. The
 * hold only makes a confirmation likely: if the hold times out and the log grows, the position is
 * refused, and if the log does not grow, the position is still confirmed.
 */
public final class ReplicaCuts {
  private static final long CONFIRM_TIMEOUT_NANOS = 3_000_000_000L;
  private static final int MAX_PENDING = 8;

  private static final class PendingConfirmation {
    final CompletableFuture<Boolean> done = new CompletableFuture<>();
    final LogEnd end;
    final long readId;
    final long deadlineNanos;
    boolean quorumAcked;

    PendingConfirmation(LogEnd end, long readId, long deadlineNanos) {
      this.end = end;
      this.readId = readId;
      this.deadlineNanos = deadlineNanos;
    }
  }

  private final ReplicaContext context;
  private final Replica replica;
  private final ClientRequests requests;
  private final ApplyQueue applyQueue;
  private final LeaderClock leaderClock;
  private final List<PendingConfirmation> pending = new ArrayList<>();
  private long heldUntilNanos;

  ReplicaCuts(
      ReplicaContext context,
      Replica replica,
      ClientRequests requests,
      ApplyQueue applyQueue,
      LeaderClock leaderClock) {
    this.context = context;
    this.replica = replica;
    this.requests = requests;
    this.applyQueue = applyQueue;
    this.leaderClock = leaderClock;
  }

  /** Returns the group's time ({@link LeaderClock}) in milliseconds since 1970. */
  public long groupMillis() {
    return leaderClock.millis();
  }

  /**
   * Returns how far the group's time is ahead of the voters' wall clocks. Returns 0 on a follower,
   * which receives too few of their readings.
   */
  public long timeAheadMillis() {
    return replica.isLeader() ? leaderClock.aheadMillis() : 0;
  }

  /**
   * Delays new proposals for at most {@code limitNanos}. A second hold does not extend the first,
   * so no write waits longer than one limit.
   *
   * @return the end of the log, or empty if this replica is not the leader
   */
  public Optional<LogEnd> hold(long limitNanos) {
    if (!replica.isLeader()) {
      return Optional.empty();
    }
    if (limitNanos > 0 && !requests.isDelaying()) {
      heldUntilNanos = context.nowNanos + limitNanos;
      requests.delayCommands();
    }
    return Optional.of(logEnd());
  }

  private LogEnd logEnd() {
    CoreStatus status = replica.status();
    return LogEnd.newBuilder()
        .setGroup(replica.group)
        .setTerm(status.term())
        .setIndex(status.lastIndex())
        .build();
  }

  public void release() {
    if (requests.isDelaying()) {
      requests.release().forEach(replica::addRequest);
      replica.submitBatched();
    }
  }

  /** Confirms a held position by a ReadIndex round. Must be called before {@link #release}. */
  public CompletableFuture<Confirmation> confirm(LogEnd end) {
    if (!isLeaderInTermOf(end) || pending.size() >= MAX_PENDING) {
      return refusal(end, Verdict.VERDICT_NOT_LEADER);
    }
    if (logEnd().getIndex() != end.getIndex()) {
      return refusal(end, Verdict.VERDICT_LOG_GREW);
    }
    // The group's time may become the cut's timestamp. Read it before the ReadIndex round, whose
    // heartbeats carry the time to a quorum. No later leader's clock is then behind that timestamp.
    Confirmation.Builder confirmed =
        verdict(end, Verdict.VERDICT_CONFIRMED).setGroupMillis(groupMillis());
    // A restore compares this checksum of the state machine with the state that it has replayed.
    var hash = applyQueue.stateHashAt(end.getIndex());
    PendingConfirmation round =
        new PendingConfirmation(end, requests.nextId(), context.nowNanos + CONFIRM_TIMEOUT_NANOS);
    pending.add(round);
    replica.step(new Input.Read(round.readId, /* lease= */ false));
    return round.done.thenCompose(succeeded -> {
      if (!succeeded) {
        return refusal(end, Verdict.VERDICT_NOT_LEADER);
      }
      return hash.thenApply(found -> {
        found.ifPresent(confirmed::setStateHash);
        return confirmed.build();
      });
    });
  }

  private boolean isLeaderInTermOf(LogEnd end) {
    return replica.isLeader() && replica.term() == end.getTerm();
  }

  public static CompletableFuture<Confirmation> refusal(LogEnd end, Verdict verdict) {
    return CompletableFuture.completedFuture(verdict(end, verdict).build());
  }

  private static Confirmation.Builder verdict(LogEnd end, Verdict verdict) {
    return Confirmation.newBuilder().setGroup(end.getGroup()).setVerdict(verdict);
  }

  /** Records a quorum's acknowledgement of a ReadIndex round, which may be a confirmation's. */
  void onReadReady(long readId) {
    for (PendingConfirmation round : pending) {
      round.quorumAcked |= round.readId == readId;
    }
  }

  /** Ends a hold whose limit has passed, or whose leader has stepped down. */
  void tick() {
    if (requests.isDelaying() && (context.nowNanos - heldUntilNanos >= 0 || !replica.isLeader())) {
      release();
    }
  }

  /** Completes the confirmations that have succeeded or failed. */
  void advance() {
    if (!pending.isEmpty()) {
      pending.removeIf(this::tryComplete);
    }
  }

  private boolean tryComplete(PendingConfirmation round) {
    if (!isLeaderInTermOf(round.end) || context.nowNanos - round.deadlineNanos >= 0) {
      return round.done.complete(false);
    }
    // The entry must be both committed and on this node's disk.
    boolean proven = round.quorumAcked && applyQueue.durableCommitIndex() >= round.end.getIndex();
    return proven && round.done.complete(true);
  }

  long nextDeadlineNanos() {
    long next = requests.isDelaying() ? heldUntilNanos : Long.MAX_VALUE;
    return pending.isEmpty() ? next : Math.min(next, pending.getFirst().deadlineNanos);
  }

  void close() {
    pending.forEach(round -> round.done.complete(false));
    pending.clear();
  }
}
