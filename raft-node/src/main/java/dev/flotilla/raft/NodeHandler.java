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

  /** Answers every request on the channel exactly once. */
  void submit(ClientChannel channel, RequestBatch batch);

  /**
   * Like {@link #submit}, but proposes each command as the node's own, which a state machine can
   * tell from a client's. For the control plane only.
   */
  default void submitOwn(ClientChannel channel, RequestBatch batch) {
    throw new UnsupportedOperationException("this node takes no commands of a control plane");
  }

  /**
   * @param stateHash whether to compute the replicas' state hashes
   */
  CompletableFuture<NodeStatus> status(boolean stateHash);

  /** The status with only the replicas of these groups, because a node may host many. */
  CompletableFuture<NodeStatus> statusOf(Set<Integer> groups);

  /** Events with a number above {@code after}, see {@link NodeEvents#after}. */
  default List<NodeEvent> events(long after) {
    return List.of();
  }

  /**
   * Records an administrative command and how it ended, see {@link AdminAudit}.
   *
   * @param caller the caller's address
   */
  default void audit(String caller, String command, String result) {}

  /** Adds a mass deletion to the node's events. */
  default void recordDeletion(MassDeletion deletion) {}

  /**
   * Founds the groups of which this node is a founder and has heard nothing yet.
   *
   * @return false if no replica is waiting to be bootstrapped
   */
  default CompletableFuture<Boolean> bootstrap() {
    return CompletableFuture.completedFuture(false);
  }

  /** Cuts, checkpoints and the log, for backups. */
  default BackupHandler backup() {
    throw new UnsupportedOperationException("this node gives no backups");
  }

  CompletableFuture<TransferLeadershipReply> transferLeadership(TransferLeadershipRequest request);

  /**
   * Adds, removes or replaces a member of a group that this node leads, one change at a time.
   *
   * <p>NOT_APPLIED: the new member did not catch up in time and was removed again. UNKNOWN:
   * leadership was lost. The next leader may finish the change; the same request to that leader
   * continues it.
   */
  void changeMembers(ChangeMembersRequest request, MemberChangeListener listener);
}
