package dev.flotilla.simulation.world;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.raft.v1.BulkMessage;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.raft.fsm.StateMachine;
import java.util.function.Consumer;

/** Observes the events of a run, to check invariants. */
public interface RunObserver {
  /** A node has recovered from its disk and is about to run. */
  void started(Host host);

  void ended(Host host, String how);

  /** A node begins to delete its replica of a group. */
  void deleting(Host host, int group);

  /** A pass of one of the node's threads has ended. */
  void passed(Host host, String thread);

  void sending(Host host, MessageBatch batch);

  void arriving(Host host, MessageBatch batch);

  /** A node sends a message of a snapshot transfer. */
  void sendingBulk(Host host, int toNode, BulkMessage message);

  /**
   * The state when a lease or linearizable read arrived at a node.
   *
   * @param committedIndex the highest index that was known to be committed in the group
   * @param term the replica's term
   * @param round the replica's last heartbeat round as leader of that term; 0 = none
   * @param membershipIndex the index of the replica's membership
   */
  record ReadArrival(long committedIndex, long term, long round, long membershipIndex) {}

  /** A lease or linearizable read arrives at a node. */
  ReadArrival readArrives(Host host, int group);

  /** A node answers a lease or linearizable read. */
  void answersRead(Host host, int group, ReadArrival arrival);

  /** A roll call arrives at a node. Returns the check of its answer. */
  Consumer<Reply> rollCallArrives(Host host, int group);

  /**
   * A balancer receives the acknowledgement of a command, applied with the entry at {@code index}.
   */
  void acknowledged(int group, long index);

  /** A balancer receives a refusal, or an unknown outcome. */
  void declined(ErrorCode error);

  /** Wraps a state machine to check its calls. */
  StateMachine watched(Host host, int group, StateMachine machine);
}
