package dev.flotilla.raft.core;

/**
 * Pauses the heartbeats of an idle group, like range quiescence in CockroachDB, so that a node can
 * host many groups. Meanwhile the nodes send each other one keep-alive for all their groups ({@link
 * Input.PeerAlive}).
 *
 * <p>The leader announces the pause in a heartbeat, and begins it when every follower has
 * acknowledged that heartbeat. A keep-alive then counts as contact on both sides, and the usual
 * timeouts detect a dead node (hazard H56 in docs/internals/hazards.md). A keep-alive names no
 * group and no term, so it confirms no read and extends no lease. Nor does it prove that the other
 * <em>replica</em> still works (hazard H55): a pause is limited, and only another heartbeat renews
 * it.
 */
final class Quiescence {
  /** The maximum length of a pause, as a multiple of the maximum election timeout. */
  private static final int PAUSE_TIMEOUTS = 4;

  private final ReplicaState replica;
  private final ProgressTracker followers;
  private final HeartbeatRounds rounds;

  /** The end of the pause, or {@link Progress#NEVER} if heartbeats are not paused. */
  private long pausedUntilNanos = Progress.NEVER;

  /** On a leader, whether there has been any work since the last regular heartbeat. */
  private boolean active = true;

  /** On a leader, the first heartbeat round (numbered broadcast) that announced the next pause. */
  private long announcedRound = HeartbeatRounds.NO_ROUND;

  Quiescence(ReplicaState replica, ProgressTracker followers, HeartbeatRounds rounds) {
    this.replica = replica;
    this.followers = followers;
    this.rounds = rounds;
  }

  boolean isPaused() {
    return replica.nowNanos < pausedUntilNanos;
  }

  void wake() {
    active = true;
    announcedRound = HeartbeatRounds.NO_ROUND;
    pausedUntilNanos = Progress.NEVER;
  }

  /** Called after every input. Starts a follower's pause, or ends a pause when work arrives. */
  void afterInput(Input input) {
    if (replica.isLeader()) {
      if (isWork(input)) {
        wake();
      }
    } else if (input instanceof Input.Receive(Message message, _)
        && message.from() == replica.leader) {
      if (message.isPulse()) {
        // A pulse may overtake the leader's other messages, so it neither starts nor ends a pause.
        return;
      }
      boolean announced =
          message instanceof Message.Heartbeat heartbeat
              && heartbeat.quiesce()
              && heartbeat.term() == replica.term();
      pausedUntilNanos = announced ? replica.nowNanos + pauseNanos() : Progress.NEVER;
    } else if (replica.leader == 0
        || (input instanceof Input.PeerUnreachable(int peer, _) && peer == replica.leader)) {
      wake();
    }
  }

  private static boolean isWork(Input input) {
    return switch (input) {
      case Input.Tick _, Input.PeerAlive _, Input.Applied _ -> false;
      case Input.Receive(Message message, _) -> !(message instanceof Message.HeartbeatReply);
      default -> true;
    };
  }

  /**
   * Called when a heartbeat is due. In an idle group, starts a pause or announces one with {@code
   * rounds.send(true)}. Otherwise returns false, and the caller must send the heartbeat.
   *
   * @param settled whether no membership change or leadership transfer is in progress
   */
  boolean tryQuiesce(boolean settled) {
    boolean idle = replica.options.quiesce() && !active && settled && allAreUpToDate();
    active = false;
    pausedUntilNanos = Progress.NEVER;
    if (!idle) {
      announcedRound = HeartbeatRounds.NO_ROUND;
    } else if (announcedRound == HeartbeatRounds.NO_ROUND) {
      rounds.send(/* quiesce= */ true);
      announcedRound = rounds.current();
    } else if (followers.all().stream().anyMatch(each -> each.ackedRound < announcedRound)) {
      rounds.send(/* quiesce= */ true);
    } else {
      // All pauses of a node end together, so that their heartbeats share a message.
      pausedUntilNanos = (Math.floorDiv(replica.nowNanos, pauseNanos()) + 1) * pauseNanos();
      announcedRound = HeartbeatRounds.NO_ROUND;
    }
    return idle;
  }

  private boolean allAreUpToDate() {
    long last = replica.log.lastIndex();
    return replica.commitment.index() == last
        && replica.memberships.effective().learners().isEmpty()
        && replica.nowNanos < contactDeadlineNanos()
        && followers.all().stream().allMatch(each -> each.matchIndex == last);
  }

  /** Returns when the leader's next regular heartbeat is due. */
  long nextHeartbeatNanos() {
    return pausedUntilNanos == Progress.NEVER
        ? rounds.nextHeartbeatNanos()
        : Math.max(rounds.nextHeartbeatNanos(), Math.min(pausedUntilNanos, contactDeadlineNanos()));
  }

  /**
   * Returns the time at which the follower with the oldest contact counts as unresponsive, and
   * heartbeats resume. The interval is shorter than an election timeout. If no keep-alive arrived
   * and the leader slept for a whole timeout, it would mistake that gap between its inputs for a
   * stall of its own process, such as a long garbage collection (hazard H28).
   */
  private long contactDeadlineNanos() {
    long oldest = replica.nowNanos;
    for (Progress progress : followers.all()) {
      oldest = Math.min(oldest, progress.lastContactNanos);
    }
    return oldest + replica.options.electionTimeoutMinNanos() * 5 / 6;
  }

  private long pauseNanos() {
    return PAUSE_TIMEOUTS * replica.options.electionTimeoutMaxNanos();
  }
}
