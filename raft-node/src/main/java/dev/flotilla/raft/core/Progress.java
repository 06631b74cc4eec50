package dev.flotilla.raft.core;

import dev.flotilla.raft.core.flow.CatchUp;
import dev.flotilla.raft.core.flow.Inflights;
import java.util.Locale;

/** A leader's replication state for one follower or learner, valid for one term. */
final class Progress {
  enum State {
    /** The last matching index is unknown, so only one append at a time is in flight. */
    PROBE,
    /** The logs agree up to {@code nextIndex - 1}: appends are sent without waiting for replies. */
    REPLICATE,
    /** A snapshot transfer is in progress, so no appends are sent. */
    SNAPSHOT
  }

  /** A time that is earlier than any clock value, and can be subtracted without overflow. */
  static final long NEVER = Long.MIN_VALUE / 2;

  private static final int MAX_LOST_PROBES = 3;

  final int node;

  /** The follower's incarnation, or 0 while it is unknown. */
  long incarnation;

  final Inflights inflights;
  State state = State.PROBE;

  /**
   * The index up to which the follower has the leader's log on disk. Only the acknowledgement of an
   * append of this term or of a snapshot raises it (hazard H19 in docs/internals/hazards.md).
   */
  long matchIndex;

  /** The next entry to send. Always above {@code matchIndex}. */
  long nextIndex;

  /**
   * The bytes that may be sent beyond the small window of a follower that catches up. Each new
   * entry adds twice its size, so that the follower gains on the writes however slowly it answers.
   */
  long creditBytes;

  /** The index at which the follower's checksum differs ({@link LogComparison}), or 0. */
  long mismatchIndex;

  /**
   * In state PROBE, whether an append is unacknowledged. Cleared by the reply to that append or to
   * a round after {@code pausedRound}.
   */
  boolean paused;

  long pausedRound;

  /** The appends sent since the state became PROBE. */
  int probes;

  long lastProbeNanos;

  long lastContactNanos;

  /** The latest round that the follower has acknowledged. */
  long ackedRound;

  long ackedRoundSentNanos = NEVER;

  /** In state SNAPSHOT, whether the transfer has succeeded but the installation is unconfirmed. */
  boolean snapshotDelivered;

  /** The last index that the delivered snapshot covers. */
  long snapshotIndex;

  /** The earliest time at which another snapshot may be sent. */
  long snapshotRetryNanos = NEVER;

  /**
   * Until this time plus the expected duration of a snapshot transfer, compaction retains the
   * entries above {@code pinnedIndex} for this follower.
   */
  long pinnedUntilNanos = NEVER;

  long pinnedIndex;

  /** Another incarnation that sends messages as this node and is ignored, or 0 if there is none. */
  long unknownIncarnation;

  /** The time of the first message from {@code unknownIncarnation}. */
  long unknownPeerSinceNanos = NEVER;

  long unknownPeerLastSeenNanos = NEVER;

  /** Tracks whether a learner has caught up enough to be promoted. */
  final CatchUp catchUp;

  Progress(int node, long incarnation, long nextIndex, RaftOptions options, long nowNanos) {
    this.node = node;
    this.incarnation = incarnation;
    this.catchUp = new CatchUp(nextIndex - 1, nowNanos);
    this.nextIndex = nextIndex;
    this.inflights = new Inflights(options.maxInflightAppends(), options.maxInflightBytes());
    this.lastContactNanos = nowNanos; // each follower gets one election timeout to answer
  }

  void recordUnknownReplica(long other, long nowNanos) {
    if (other != unknownIncarnation) {
      unknownIncarnation = other;
      unknownPeerSinceNanos = nowNanos;
    }
    unknownPeerLastSeenNanos = nowNanos;
  }

  /**
   * Forgets the unknown incarnation. Called when the expected incarnation proves to be alive, which
   * shows that the other's messages were merely delayed.
   */
  void clearUnknownReplica() {
    unknownIncarnation = 0;
  }

  CoreStatus.PeerStatus status(long nowNanos, boolean caughtUp) {
    String name = mismatchIndex == 0 ? state.name().toLowerCase(Locale.ROOT) : "differs";
    return new CoreStatus.PeerStatus(
        node,
        name,
        matchIndex,
        nextIndex,
        nowNanos - lastContactNanos,
        unknownIncarnation,
        caughtUp);
  }

  /** Returns whether the follower answers only heartbeats, as with a full disk or backlog. */
  boolean ignoresAppends() {
    return state == State.PROBE && probes >= MAX_LOST_PROBES;
  }

  void pause(long round) {
    paused = true;
    pausedRound = round;
  }

  void toProbe(long next) {
    state = State.PROBE;
    probes = 0;
    nextIndex = Math.max(next, matchIndex + 1);
    paused = false;
    snapshotDelivered = false;
    inflights.clear();
  }

  void toReplicate() {
    state = State.REPLICATE;
    nextIndex = matchIndex + 1;
    creditBytes = 0;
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
