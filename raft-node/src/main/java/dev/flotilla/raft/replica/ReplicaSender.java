package dev.flotilla.raft.replica;

import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Message;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Puts one replica's messages into the node's outbox. Confined to the node's event loop thread.
 *
 * <p>Between data centres, a heartbeat can queue behind log entries for seconds, and so cause an
 * election: the link may have little bandwidth, and TCP's slow start needs eight round trips for
 * the first large value. So a follower in another data centre also gets copies of some heartbeats,
 * called {@linkplain Message#isPulse pulses}, over a separate connection (hazard H26 in
 * docs/internals/hazards.md).
 */
final class ReplicaSender {
  private final ReplicaContext context;
  private final PeerOutbox peers;
  private final int group;
  private final long incarnation;

  private final LeaderClock leaderClock;

  private final GroupMetrics metrics;

  /** The last message to each follower, if that was a heartbeat that announced a pause. */
  private final Map<Integer, Message.Heartbeat> pauseAnnouncements = new TreeMap<>();

  /** The last round (numbered broadcast) of heartbeats that was also sent as pulses. */
  private long pulsedRound;

  private long nextPulseNanos = Long.MIN_VALUE;

  ReplicaSender(
      ReplicaContext context,
      int group,
      long incarnation,
      LeaderClock clock,
      GroupMetrics metrics) {
    this.context = context;
    this.peers = context.peers;
    this.group = group;
    this.incarnation = incarnation;
    this.leaderClock = clock;
    this.metrics = metrics;
  }

  void send(Effect.Send send) {
    Message message = send.message();
    if (message.isPulse() && peers.acceptsPulses(message.to())) {
      peers.addPulse(group, message, incarnation);
      return;
    }
    if (!pauseAnnouncements.isEmpty()) {
      pauseAnnouncements.remove(message.to());
    }
    if (message instanceof Message.Heartbeat heartbeat) {
      metrics.heartbeatsSent.incrementAndGet();
      pulseIfDue(heartbeat);
      if (heartbeat.quiesce()) {
        pauseAnnouncements.put(heartbeat.to(), heartbeat);
      }
    }
    boolean carriesTime =
        message instanceof Message.Heartbeat || message instanceof Message.VoteReply;
    peers.add(group, send, incarnation, carriesTime ? leaderClock.millis() : 0);
  }

  private void pulseIfDue(Message.Heartbeat heartbeat) {
    if (context.nowNanos >= nextPulseNanos) {
      // A pulse that is due goes out only with the next heartbeat. A quarter of the election
      // timeout leaves enough slack for at least two pulses per timeout.
      nextPulseNanos = context.nowNanos + context.options.raft().electionTimeoutMinNanos() / 4;
      pulsedRound = heartbeat.round();
    }
    if (heartbeat.round() == pulsedRound && peers.acceptsPulses(heartbeat.to())) {
      peers.addPulse(group, heartbeat.asPulse(), incarnation);
    }
  }

  /**
   * Cancels an announced heartbeat pause, because this leader stops while its node keeps running.
   * During a pause, followers accept the node's keep-alives in place of heartbeats, so they would
   * not elect a new leader until the pause ends (hazard H55). The last heartbeats are resent
   * without the announcement. That is safe without consulting the Raft core, because the copies
   * repeat the same term, round and commit index.
   */
  void cancelHeartbeatPause() {
    for (Message.Heartbeat last : List.copyOf(pauseAnnouncements.values())) {
      Message resent =
          new Message.Heartbeat(
              last.from(),
              last.to(),
              last.term(),
              last.round(),
              last.commitIndex(),
              last.toIncarnation(),
              /* quiesce= */ false);
      send(new Effect.Send(resent, Effect.SendTiming.IMMEDIATE));
    }
  }
}
