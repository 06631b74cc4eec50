package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Message.AppendEntries;
import dev.flotilla.raft.core.Message.AppendEntriesReply;
import dev.flotilla.raft.core.flow.Inflights;
import dev.flotilla.raft.core.flow.UncommittedBytes;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * The leader's side of log replication, with pipelining (Raft thesis §3.5, §10.2). Entries are sent
 * to the followers while they are still being written to the leader's own disk. The leader counts
 * itself towards a commit only after {@link Input.LogDurable}.
 */
final class Replication {
  private static final byte[] EMPTY_PAYLOAD = new byte[0];

  /** The window of a follower that catches up, as a fraction of the largest append. */
  private static final int CATCH_UP_DIVISOR = 4;

  private final ReplicaState replica;
  private final ProgressTracker followers;
  private final HeartbeatRounds rounds;

  private final ReplicationPlan plan;

  private final UncommittedBytes uncommitted = new UncommittedBytes();
  private final IntToLongFunction matchIndexOf;

  Replication(
      ReplicaState replica,
      ProgressTracker followers,
      HeartbeatRounds rounds,
      ReplicationPlan plan) {
    this.replica = replica;
    this.followers = followers;
    this.rounds = rounds;
    this.plan = plan;
    this.matchIndexOf = followers::matchIndexOf;
  }

  /**
   * Begins the leader's term with an entry of that term: older entries may not be committed by
   * counting replicas (hazard H22 in docs/internals/hazards.md).
   */
  void start() {
    uncommitted.reset(replica.log.lastIndex() + 1);
    append(EntryKind.NOOP, 0, EMPTY_PAYLOAD);
    broadcast();
  }

  /** Returns whether a payload fits the limit on uncommitted bytes. Any fits if there are none. */
  boolean hasCapacityFor(byte[] payload) {
    return uncommitted.total() == 0
        || uncommitted.total() + Entry.OVERHEAD_BYTES + payload.length
            <= replica.options.maxUncommittedBytes();
  }

  /** Appends an entry to the leader's log; {@link #broadcast()} sends it. */
  Entry append(EntryKind kind, long timestampMillis, byte[] payload) {
    Entry entry =
        new Entry(replica.log.lastIndex() + 1, replica.term(), kind, timestampMillis, payload);
    replica.log.append(entry);
    uncommitted.onAppended(entry.sizeBytes());
    for (Progress progress : followers.all()) {
      progress.creditBytes =
          Math.min(
              progress.creditBytes + 2L * entry.sizeBytes(), replica.options.maxInflightBytes());
    }
    replica.out.emit(new Effect.Append(List.of(entry)));
    return entry;
  }

  void broadcast() {
    for (Progress progress : followers.all()) {
      sendTo(progress);
    }
  }

  /**
   * Sends everything that the follower may be sent now. The loop terminates, because every
   * iteration fills the in-flight window further, pauses, or reaches the log's end.
   */
  void sendTo(Progress progress) {
    while (true) {
      switch (ReplicationPlan.next(
          progress, replica.log.base(), replica.log.lastIndex(), replica.nowNanos)) {
        case WAIT -> {
          return;
        }
        case SNAPSHOT -> {
          plan.beginSnapshot(progress);
          return;
        }
        case APPEND -> {
          long maxBytes = Math.min(replica.options.maxAppendBytes(), availableBytes(progress));
          if (maxBytes <= 0) {
            return;
          }
          sendAppend(progress, maxBytes);
        }
      }
    }
  }

  /**
   * Returns the room in a follower's window. That is small while a nearby follower catches up from
   * the disk, because the leader's clients wait while it reads and encodes the entries. The usual
   * window applies if they wait for this follower anyway.
   */
  private long availableBytes(Progress progress) {
    if (progress.ignoresAppends()) {
      // Reads start many rounds, so the probes are limited to one entry per heartbeat interval.
      return replica.nowNanos - progress.lastProbeNanos < replica.options.heartbeatNanos() ? 0 : 1;
    }
    Inflights inflights = progress.inflights;
    if (inflights.isCrossDataCentre()
        || replica.log.isCached(progress.nextIndex)
        || !replica.quorum().isSatisfiedBy(this::keepsUp)) {
      return inflights.availableBytes();
    }
    long window = Math.ceilDiv(replica.options.maxAppendBytes(), CATCH_UP_DIVISOR);
    return Math.max(window - inflights.bytes(), progress.creditBytes);
  }

  /** Returns whether a node receives new entries at once, and has answered lately. */
  private boolean keepsUp(int node) {
    Progress progress = followers.find(node);
    if (progress == null) {
      return node == replica.self;
    }
    return progress.state == Progress.State.REPLICATE
        && replica.log.isCached(progress.nextIndex)
        && replica.nowNanos - progress.lastContactNanos < replica.options.electionTimeoutMinNanos();
  }

  private void sendAppend(Progress progress, long maxBytes) {
    long next = progress.nextIndex;
    long last = replica.log.lastIndex();
    List<Entry> entries = next > last ? List.of() : replica.log.slice(next, last, maxBytes);
    replica.out.sendNow(
        new AppendEntries(
            replica.self,
            progress.node,
            replica.term(),
            next - 1,
            replica.log.termAt(next - 1),
            replica.log.checksumAt(next - 1),
            replica.commitment.index(),
            entries));
    if (progress.state == Progress.State.PROBE) {
      progress.probes++;
      progress.lastProbeNanos = replica.nowNanos;
      progress.pause(rounds.current());
      return;
    }
    int bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).sizeBytes();
    }
    progress.nextIndex = next + entries.size();
    progress.creditBytes = Math.max(0, progress.creditBytes - bytes);
    progress.inflights.add(progress.nextIndex - 1, bytes, rounds.current(), replica.nowNanos);
  }

  /** Handles a reply of the current term; the caller has dropped older ones (hazard H18). */
  void onAppendEntriesReply(Progress progress, AppendEntriesReply reply) {
    rounds.recordContact(progress);
    if (reply.success()) {
      onSuccess(progress, reply.matchIndex());
    } else {
      onRefusal(progress, reply);
    }
  }

  private void onSuccess(Progress progress, long matchIndex) {
    if (matchIndex > replica.log.lastIndex()) {
      // The follower has entries this leader never created. The next append detects the mismatch
      // through the log checksum that it carries.
      if (progress.mismatchIndex == 0) {
        progress.mismatchIndex = matchIndex;
        replica.out.emit(new Effect.LogDiffers(progress.node, matchIndex));
      }
      return;
    }
    progress.mismatchIndex = 0;
    // Within a term a follower's log never shrinks, so a delayed or duplicate reply is still true.
    progress.matchIndex = Math.max(progress.matchIndex, matchIndex);
    progress.nextIndex = Math.max(progress.nextIndex, progress.matchIndex + 1);
    plan.onMatched(progress);
    switch (progress.state) {
      case PROBE -> progress.toReplicate();
      case SNAPSHOT -> {
        if (progress.matchIndex >= replica.log.base().index()) {
          progress.toReplicate(); // the snapshot is installed, or was not needed
        }
      }
      case REPLICATE -> progress.inflights.acknowledge(progress.matchIndex, replica.nowNanos);
    }
  }

  private void onRefusal(Progress progress, AppendEntriesReply reply) {
    long rejectedIndex = reply.rejectedPrevIndex();
    boolean stale =
        switch (progress.state) {
          case PROBE -> rejectedIndex != progress.nextIndex - 1;
          case REPLICATE ->
              rejectedIndex <= progress.matchIndex || rejectedIndex >= progress.nextIndex;
          case SNAPSHOT -> true;
        };
    if (stale) {
      return;
    }
    // The hint skips the follower's entries that cannot match. Skip such entries of the leader's
    // log too (hazard H24).
    long possibleMatch =
        Math.min(
            reply.hintIndex(),
            replica.log.lastIndexWithTermAtMost(reply.hintIndex(), reply.hintTerm()));
    progress.toProbe(Math.min(rejectedIndex, possibleMatch + 1));
  }

  /**
   * Detects lost messages. Replies arrive in order, so an append that is still unacknowledged when
   * a later round is acknowledged was lost.
   */
  void onRoundAcked(Progress progress, long round) {
    switch (progress.state) {
      case PROBE -> {
        if (progress.paused && progress.pausedRound < round) {
          progress.paused = false;
        }
      }
      case REPLICATE -> {
        if (progress.inflights.hasOlderThan(round)) {
          progress.toProbe(progress.matchIndex + 1);
        }
      }
      case SNAPSHOT -> {
        if (progress.snapshotDelivered && progress.pausedRound < round) {
          progress.toProbe(Math.min(progress.snapshotIndex, replica.log.lastIndex()) + 1);
        }
      }
    }
  }

  /**
   * Pauses replication after a broken connection, which may have lost the appends in flight. The
   * reply to a later round resumes it.
   */
  void onUnreachable(Progress progress) {
    if (progress.state != Progress.State.SNAPSHOT) {
      progress.toProbe(progress.matchIndex + 1);
      progress.pause(rounds.current());
    }
  }

  /**
   * Commits what a quorum has stored. Only entries of the current term are committed by counting
   * replicas; older ones are committed with them (Raft thesis §3.6.2, hazard H22). Counter-example
   * (Raft thesis, figure 3.7):
   *
   * <pre>
   *   index   1 2 3
   *   S1      1 2 4     S1, leader of term 4, has brought entry 2 of term 2 to a majority
   *   S2      1 2
   *   S3      1 2       S5 can still win term 5 with its last entry of term 3, and overwrite entry 2
   *   S5      1 3
   * </pre>
   */
  boolean commitByQuorum() {
    long quorumIndex = replica.quorum().quorumValue(matchIndexOf);
    if (quorumIndex <= replica.commitment.index()
        || replica.log.termAt(quorumIndex) != replica.term()) {
      return false;
    }
    replica.commitment.advanceTo(quorumIndex, replica.log);
    uncommitted.onCommitted(quorumIndex);
    return true;
  }
}
