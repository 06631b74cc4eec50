package dev.flotilla.raft.replica;

import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Message;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Puts one replica's messages into the node's outbox. The loop's thread only.
 *
 * <p>Between sites, entries can hold a heartbeat up for seconds: the link may be thin, and TCP
 * needs eight round trips for the first large value. So a distant follower also gets some
 * heartbeats as {@linkplain Message#isPulse pulses}, on a connection of their own (H26).
 */
final class ReplicaSender {
  private final ReplicaContext context;
  private final PeerOutbox peers;
  private final int group;
  private final long incarnation;
  private final LeaderClock leaderClock;
  private final GroupMetrics metrics;

  /** By follower, the heartbeat that announced a pause, if nothing was sent to it since. */
  private final Map<Integer, Message.Heartbeat> pauses = new TreeMap<>();

  /** The last round that was also sent as pulses, and when the next may be. */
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
    if (message.isPulse() && peers.takesPulses(message.to())) {
      peers.addPulse(group, message, incarnation);
      return;
    }
    if (!pauses.isEmpty()) {
      pauses.remove(message.to());
    }
    if (message instanceof Message.Heartbeat heartbeat) {
      metrics.heartbeatsSent.incrementAndGet();
      pulseIfDue(heartbeat);
      if (heartbeat.quiesce()) {
        pauses.put(heartbeat.to(), heartbeat);
      }
    }
    boolean timed = message instanceof Message.Heartbeat || message instanceof Message.VoteReply;
    peers.add(group, send, incarnation, timed ? leaderClock.millis() : 0);
  }

  private void pulseIfDue(Message.Heartbeat heartbeat) {
    if (context.nowNanos >= nextPulseNanos) {
      // With the wait for the next heartbeat, at least two pulses fit into an election timeout.
      nextPulseNanos = context.nowNanos + context.options.raft().electionTimeoutMinNanos() / 4;
      pulsedRound = heartbeat.round();
    }
    if (heartbeat.round() == pulsedRound && peers.takesPulses(heartbeat.to())) {
      peers.addPulse(group, heartbeat.asPulse(), incarnation);
    }
  }

  /**
   * The leader stops while its node runs on, whose keep-alives would stand in for it until the
   * pause is over (H55). So it repeats its last heartbeats without the announcement. That needs no
   * core, and promises nothing new.
   */
  void endPause() {
    for (Message.Heartbeat last : List.copyOf(pauses.values())) {
      Message again =
          new Message.Heartbeat(
              last.from(),
              last.to(),
              last.term(),
              last.round(),
              last.commitIndex(),
              last.toIncarnation(),
              false);
      send(new Effect.Send(again, Effect.SendTiming.IMMEDIATE));
    }
  }
}
