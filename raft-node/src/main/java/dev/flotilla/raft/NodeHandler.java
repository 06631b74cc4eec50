package dev.flotilla.raft;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.RequestBatch;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A running node's interface for clients and operators. Thread-safe, never blocks. */
public interface NodeHandler {

  /** Submits a batch of requests. Each request receives exactly one reply on the channel. */
  void submit(ClientChannel channel, RequestBatch batch);

  /**
   * Like {@link #submit}, but marks each command as coming from the node, which a state machine can
   * distinguish from a client's command. Only the control plane may use this method.
   */
  default void submitOwn(ClientChannel channel, RequestBatch batch) {
    throw new UnsupportedOperationException("this node takes no commands of a control plane");
  }

  /** Returns the status of the node and all its replicas, with their state hashes if requested. */
  CompletableFuture<NodeStatus> status(boolean stateHash);

  /**
   * Returns the status with only the replicas of the given groups, which is cheaper on a node that
   * hosts many.
   */
  CompletableFuture<NodeStatus> statusOf(Set<Integer> groups);

  /**
   * Returns the node's recent events, such as elections, with a sequence number above {@code
   * after}; see {@link NodeEvents#after}.
   */
  default List<NodeEvent> events(long after) {
    return List.of();
  }

  /** Records an administrative command, its caller's address and its outcome. */
  default void audit(String caller, String command, String result) {}

  /** Audits a request whose event has the further fields that are set in {@code event}. */
  default void audit(String caller, String command, String result, NodeEvent.Builder event) {
    audit(caller, command, result);
  }

  /**
   * Records in the node's events that a client deletes a whole Redis database, key prefix or key
   * range.
   */
  default void recordDeletion(MassDeletion deletion) {}

  /**
   * Creates, as new Raft groups, the groups of which this node is an initial member and from which
   * it has not received anything yet. An empty replica otherwise waits to be contacted by an
   * existing group.
   *
   * @return false if no replica is waiting to be bootstrapped
   */
  default CompletableFuture<Boolean> bootstrap() {
    return CompletableFuture.completedFuture(false);
  }

  /** Returns the node's interface for backups. */
  default BackupHandler backup() {
    throw new UnsupportedOperationException("this node gives no backups");
  }

  CompletableFuture<TransferLeadershipReply> transferLeadership(TransferLeadershipRequest request);

  /**
   * Adds, removes or replaces a member of a group that this node leads, one change at a time.
   *
   * <p>The outcome is NOT_APPLIED if the new member did not catch up in time and was removed again,
   * and UNKNOWN if leadership was lost. The next leader may then finish the change, and sending the
   * same request to that leader resumes it.
   */
  void changeMembers(ChangeMembersRequest request, MemberChangeListener listener);
}
