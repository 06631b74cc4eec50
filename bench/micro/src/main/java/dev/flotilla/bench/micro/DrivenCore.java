package dev.flotilla.bench.micro;

import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Effects;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.core.Input;
import dev.flotilla.raft.core.LogReader;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.core.RaftCore;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.raft.core.ReplicaIdentity;
import dev.flotilla.raft.core.SnapshotMeta;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Drives the Raft core of node 1 in a group of three, and records only the effects that benchmarks
 * need. The log is never read, because all needed entries are in the core's memory.
 */
final class DrivenCore implements Effects {
  /** Simulated time between two steps. */
  private static final long STEP_NANOS = 1_000;

  private final RaftCore core;
  private long nowNanos = 1_000_000_000L;
  private HardState hardState = HardState.INITIAL;
  private long lastIndex;
  private long announced;
  private long round;
  private long readsReady;
  private long sent;

  DrivenCore() {
    core =
        new RaftCore(
            1,
            RaftOptions.DEFAULT,
            new SplittableRandom(7),
            _ -> 0,
            new RaftCore.Recovered(
                hardState, new UnreadLog(), 0, ReplicaIdentity.of(Replicas.incarnation(1))),
            nowNanos);
  }

  /** A replica that leads term 1, with its first entry committed everywhere. */
  static DrivenCore leader() {
    DrivenCore leader = new DrivenCore();
    leader.waitForDeadline();
    leader.step(new Input.Tick());
    leader.receive(new Message.PreVoteReply(2, 1, Replicas.TERM, true));
    leader.step(new Input.HardStateDurable(leader.hardState));
    leader.receive(new Message.VoteReply(2, 1, Replicas.TERM, true));
    leader.durable();
    leader.acknowledge(2);
    leader.acknowledge(3);
    if (leader.announced != 1) {
      throw new IllegalStateException("node 1 did not become leader");
    }
    leader.applied();
    return leader;
  }

  void step(Input input) {
    nowNanos += STEP_NANOS;
    core.step(nowNanos, input, this);
  }

  void receive(Message message) {
    step(new Input.Receive(message, Replicas.incarnation(message.from())));
  }

  /** Reports the whole log as durable. */
  void durable() {
    step(new Input.LogDurable(lastIndex, Replicas.TERM));
  }

  /** Simulates a follower acknowledging the whole log. */
  void acknowledge(int node) {
    receive(new Message.AppendEntriesReply(node, 1, Replicas.TERM, true, lastIndex, 0, 0, 0));
  }

  /** Simulates a follower's reply to the last heartbeat round. */
  void answerRound(int node) {
    receive(new Message.HeartbeatReply(node, 1, Replicas.TERM, round));
  }

  /** Reports all committed entries as applied. */
  void applied() {
    step(new Input.Applied(announced));
  }

  void waitForDeadline() {
    nowNanos = Math.max(nowNanos, core.nextDeadlineNanos());
  }

  long lastIndex() {
    return lastIndex;
  }

  /** The index up to which entries may be applied. */
  long announced() {
    return announced;
  }

  long readsReady() {
    return readsReady;
  }

  /** The number of messages emitted so far. */
  long sent() {
    return sent;
  }

  @Override
  public void emit(Effect effect) {
    switch (effect) {
      case Effect.Append(List<Entry> entries) -> lastIndex = entries.getLast().index();
      case Effect.PersistHardState(HardState state) -> hardState = state;
      case Effect.Send(Message message, Effect.SendTiming when) -> {
        sent++;
        if (message instanceof Message.Heartbeat heartbeat) {
          round = heartbeat.round();
        }
      }
      case Effect.ApplyUpTo(long index) -> announced = index;
      case Effect.ReadReady ready -> readsReady++;
      case Effect.RoleChanged changed -> {}
      case Effect.ProposalAccepted accepted -> {}
      default -> throw new IllegalStateException("did not expect " + effect);
    }
  }

  private static final class UnreadLog implements LogReader {
    @Override
    public SnapshotMeta base() {
      return Replicas.base();
    }

    @Override
    public long lastIndex() {
      return 0;
    }

    @Override
    public List<Entry> read(long from, long to, long maxBytes) {
      throw new IllegalStateException("entries " + from + ".." + to + " are not kept");
    }
  }
}
