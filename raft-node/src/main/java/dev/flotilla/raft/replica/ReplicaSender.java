package dev.flotilla.raft.replica;

import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Message;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Puts one replica's messages into the node's outbox. The loop's thread only. */
final class ReplicaSender {
  private final PeerOutbox peers;
  private final int group;
  private final long incarnation;
  private final LeaderClock leaderClock;
  private final GroupMetrics metrics;

  /** By follower, the heartbeat that announced a pause, if nothing was sent to it since. */
  private final Map<Integer, Message.Heartbeat> pauses = new TreeMap<>();

  ReplicaSender(
      PeerOutbox peers, int group, long incarnation, LeaderClock clock, GroupMetrics metrics) {
    this.peers = peers;
    this.group = group;
    this.incarnation = incarnation;
    this.leaderClock = clock;
    this.metrics = metrics;
  }

  void send(Effect.Send send) {
    Message message = send.message();
    if (!pauses.isEmpty()) {
      pauses.remove(message.to());
    }
    if (message instanceof Message.Heartbeat heartbeat) {
      metrics.heartbeatsSent.incrementAndGet();
      if (heartbeat.quiesce()) {
        pauses.put(heartbeat.to(), heartbeat);
      }
    }
    boolean timed = message instanceof Message.Heartbeat || message instanceof Message.VoteReply;
    peers.add(group, send, incarnation, timed ? leaderClock.millis() : 0);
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
