package dev.flotilla.raft.core;

import dev.flotilla.raft.core.flow.CatchUp;
import dev.flotilla.raft.core.flow.Inflights;
import java.util.Locale;

/** A leader's replication state for one follower or learner, valid for one term. */
final class Progress {
  enum State {
    /** It is unknown where the logs agree: only one append at a time is in flight. */
    PROBE,
    /** The logs agree up to {@code nextIndex - 1}: appends are sent without waiting for answers. */
    REPLICATE,
    /** A snapshot transfer is in progress: no appends. */
    SNAPSHOT
  }

  /** Earlier than any clock value, and safe from overflow. */
  static final long NEVER = Long.MIN_VALUE / 2;

  final int node;

  /** The replica that this object describes; 0 until a message names one. */
  long incarnation;

  final Inflights inflights;
  State state = State.PROBE;

  /**
   * The follower has our log up to here on disk. Grows only by an answer to an append of this term
   * or by a snapshot (H19).
   */
  long matchIndex;

  /** The next entry to send. Always above {@code matchIndex}. */
  long nextIndex;

  /** The index at which the follower reported a mismatch, see {@link LogComparison}; else 0. */
  long differsAt;

  /** PROBE: an append is unanswered. Cleared by its answer, or by the answer to a later round. */
  boolean paused;

  long pausedRound;

  long lastContactNanos;

  /** The latest round that it answered, and when that round was sent. */
  long ackedRound;

  long ackedRoundSentNanos = NEVER;

  /** SNAPSHOT: the transfer succeeded; the follower has yet to acknowledge the installation. */
  boolean snapshotDelivered;

  long snapshotIndex;

  /** No further snapshot before this time. */
  long snapshotRetryNanos = NEVER;

  /**
   * Until this time, plus that of a transfer, compaction keeps the entries above {@code
   * pinnedIndex} for this follower.
   */
  long pinnedUntilNanos = NEVER;

  long pinnedIndex;

  /** Another replica that sends messages as this node and is ignored; 0 for none. */
  long unknownIncarnation;

  /** When that replica was first and last heard. */
  long unknownPeerSinceNanos = NEVER;

  long unknownPeerHeardNanos = NEVER;

  final CatchUp catchUp;

  Progress(int node, long incarnation, long nextIndex, RaftOptions options, long nowNanos) {
    this.node = node;
    this.incarnation = incarnation;
    this.catchUp = new CatchUp(nextIndex - 1, nowNanos);
    this.nextIndex = nextIndex;
    this.inflights = new Inflights(options.maxInflightAppends(), options.maxInflightBytes());
    this.lastContactNanos = nowNanos; // each follower gets one election timeout to answer
  }

  void heardUnknownReplica(long other, long nowNanos) {
    if (other != unknownIncarnation) {
      unknownIncarnation = other;
      unknownPeerSinceNanos = nowNanos;
    }
    unknownPeerHeardNanos = nowNanos;
  }

  /** The member itself is alive, so messages of another replica were merely delayed. */
  void clearUnknownReplica() {
    unknownIncarnation = 0;
  }

  CoreStatus.PeerStatus status(long nowNanos, boolean caughtUp) {
    String name = differsAt == 0 ? state.name().toLowerCase(Locale.ROOT) : "differs";
    return new CoreStatus.PeerStatus(
        node,
        name,
        matchIndex,
        nextIndex,
        nowNanos - lastContactNanos,
        unknownIncarnation,
        caughtUp);
  }

  void pause(long round) {
    paused = true;
    pausedRound = round;
  }

  void toProbe(long next) {
    state = State.PROBE;
    nextIndex = Math.max(next, matchIndex + 1);
    paused = false;
    snapshotDelivered = false;
    inflights.clear();
  }

  void toReplicate() {
    state = State.REPLICATE;
    nextIndex = matchIndex + 1;
    paused = false;
    snapshotDelivered = false;
    inflights.clear();
  }

  void toSnapshot() {
    state = State.SNAPSHOT;
    paused = false;
    snapshotDelivered = false;
    inflights.clear();
  }
}
