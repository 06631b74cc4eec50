package dev.flotilla.simulation.world;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.fsm.StateMachine;
import java.util.function.Consumer;

/** Observes the events of a simulation run in order to check invariants. */
public interface RunObserver {
  /** Called when a node has recovered from its disk and is about to run. */
  void onStarted(Host host);

  void onEnded(Host host, String reason);

  /** Called when a node begins to delete its replica of a group. */
  void onReplicaDelete(Host host, int group);

  /** Called after each pass (loop iteration) of one of the node's threads. */
  void afterPass(Host host, String thread);

  void onSend(Host host, MessageBatch batch);

  void onReceive(Host host, MessageBatch batch);

  /** Called when a node sends a message of a snapshot transfer. */
  void onSendBulk(Host host, int toNode, BulkMessage message);

  /**
   * The state when a lease or linearizable read arrived at a node.
   *
   * @param committedIndex the highest index that was known to be committed in the group
   * @param term the replica's term
   * @param round the replica's last heartbeat round as leader of that term, or 0 if there is none
   * @param membershipIndex the log index of the replica's membership
   */
  record ReadArrival(long committedIndex, long term, long round, long membershipIndex) {}

  /** Called when a lease or linearizable read arrives at a node. */
  ReadArrival onReadArrival(Host host, int group);

  /** Called when a node replies to a lease or linearizable read. */
  void onReadReply(Host host, int group, ReadArrival arrival);

  /**
   * Called when a roll call (a balancer's ReadIndex-style quorum check) arrives at a node. Returns
   * a callback that checks the reply.
   */
  Consumer<Reply> onRollCall(Host host, int group);

  /**
   * Called when a balancer receives the acknowledgement of a command that was applied at log index
   * {@code index}.
   */
  void onAcknowledged(int group, long index);

  /** Called when a balancer's request is rejected or ends with an unknown outcome. */
  void onRequestFailed(ErrorCode error);

  /** Wraps a state machine to check its calls. */
  StateMachine withChecks(Host host, int group, StateMachine machine);
}
