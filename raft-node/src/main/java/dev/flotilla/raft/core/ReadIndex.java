package dev.flotilla.raft.core;

import dev.flotilla.raft.core.Effect.Refusal;
import java.util.ArrayDeque;
import java.util.Arrays;

/**
 * Serves linearizable reads without log entries (Raft thesis §6.4). A read waits for a heartbeat
 * round that is <em>sent</em> after the read arrived, and that a quorum acknowledges. The replies
 * prove that no other leader was elected before the round, so the commit index noted then covers
 * every write acknowledged before the read arrived (hazards H2, H3 in docs/internals/hazards.md).
 * No read is served before an entry of the term is committed (hazard H1): until then a new leader's
 * commit index may be lower than its predecessor's.
 *
 * <p>Reads that arrive together share a round. A few rounds may be in flight concurrently; further
 * reads wait for the next one. A lost round costs only time: a later one confirms its reads too.
 */
final class ReadIndex {
  /** More rounds in flight for reads would add messages without making reads faster. */
  private static final int MAX_ROUNDS_IN_FLIGHT = 4;

  private static final int MAX_PENDING = 65_536;

  /** Reads that share one round. */
  private static final class Batch {
    private final long[] initialIds = new long[1];
    private long[] readIds = initialIds;
    private int count;
    private long index;
    private long round;

    void add(long readId) {
      if (count == readIds.length) {
        readIds = Arrays.copyOf(readIds, Math.max(8, 2 * count));
      }
      readIds[count++] = readId;
    }
  }

  private final ReplicaState replica;
  private final HeartbeatRounds rounds;
  private final LeadershipTransfer transfer;

  /**
   * The batches whose rounds are in flight, oldest first. Each round was sent after the last read
   * of its batch arrived.
   */
  private final ArrayDeque<Batch> inFlight = new ArrayDeque<>();

  /** Reads that wait for the next round. */
  private Batch nextBatch = new Batch();

  /** The number of reads in {@code nextBatch} and {@code inFlight}. */
  private int pending;

  ReadIndex(ReplicaState replica, HeartbeatRounds rounds, LeadershipTransfer transfer) {
    this.replica = replica;
    this.rounds = rounds;
    this.transfer = transfer;
  }

  /**
   * Starts a read. The resulting {@link Effect.ReadReady} has the index to wait for, and, for a
   * lease read, the lease's end, by which the read must be served.
   *
   * @param lease whether the read may skip the round while the leader has a lease
   */
  void read(long readId, boolean lease) {
    if (transfer.hasSentTimeoutNow()) {
      refuse(readId, Refusal.TRANSFERRING); // another leader may exist at any moment (hazard H7)
      return;
    }
    if (pending >= MAX_PENDING) {
      refuse(readId, Refusal.OVERLOADED);
      return;
    }
    boolean committedInTerm = replica.committedInTerm();
    if (lease && committedInTerm && hasLease()) {
      replica.out.emit(
          new Effect.ReadReady(readId, replica.commitment.index(), rounds.leaseEndNanos()));
      return;
    }
    nextBatch.add(readId);
    pending++;
    if (committedInTerm && inFlight.size() < MAX_ROUNDS_IN_FLIGHT) {
      startRound();
    }
  }

  private boolean hasLease() {
    return replica.nowNanos < leaseEndNanos();
  }

  /**
   * Returns the end of the lease for reads, or {@link Progress#NEVER} if there is none. A leader
   * that has sent TimeoutNow forfeits its lease for the rest of the term, because that message can
   * get another leader elected however late it arrives.
   */
  long leaseEndNanos() {
    boolean leased =
        replica.isLeader()
            && replica.options.leaseReads()
            && replica.committedInTerm()
            && !transfer.hasForfeitedLease();
    return leased ? rounds.leaseEndNanos() : Progress.NEVER;
  }

  /** Sends a heartbeat round, with the waiting reads if an entry of this term is committed. */
  void startRound() {
    rounds.send(/* quiesce= */ false);
    if (nextBatch.count > 0 && replica.committedInTerm()) {
      nextBatch.round = rounds.current();
      nextBatch.index = replica.commitment.index(); // not below its value when the reads arrived
      inFlight.add(nextBatch);
      nextBatch = new Batch();
    }
    serveConfirmed();
  }

  /** Starts a round for the reads that were waiting for the first commit of the term. */
  void onCommit() {
    if (nextBatch.count > 0 && inFlight.isEmpty() && replica.committedInTerm()) {
      startRound();
    }
  }

  void serveConfirmed() {
    long confirmed = inFlight.isEmpty() ? 0 : rounds.confirmedRound();
    boolean served = false;
    while (!inFlight.isEmpty() && inFlight.getFirst().round <= confirmed) {
      Batch batch = inFlight.removeFirst();
      pending -= batch.count;
      served = true;
      for (int i = 0; i < batch.count; i++) {
        replica.out.emit(new Effect.ReadReady(batch.readIds[i], batch.index, Long.MAX_VALUE));
      }
    }
    if (served && nextBatch.count > 0) {
      startRound();
    }
  }

  void refuseAll(Refusal reason) {
    for (Batch batch : inFlight) {
      refuseBatch(batch, reason);
    }
    inFlight.clear();
    refuseBatch(nextBatch, reason);
    nextBatch = new Batch();
    pending = 0;
  }

  private void refuseBatch(Batch batch, Refusal reason) {
    for (int i = 0; i < batch.count; i++) {
      refuse(batch.readIds[i], reason);
    }
  }

  private void refuse(long readId, Refusal reason) {
    replica.out.emit(new Effect.ReadRefused(readId, reason));
  }
}
