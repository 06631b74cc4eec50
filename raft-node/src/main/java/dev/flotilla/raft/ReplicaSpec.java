package dev.flotilla.raft;

import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.fsm.StateMachine;
import java.io.IOException;
import java.util.Set;

/**
 * A group this node hosts.
 *
 * @param founders the group's first membership; {@link Membership#EMPTY} when this node joined
 *     later
 * @param isNew whether the operator declares that the group does not exist yet. An empty disk does
 *     not prove it: founders that all lost their disks would create the group a second time, beside
 *     the members that still have its data (H50)
 * @param maxCommandBytes a larger command or query is refused as TOO_LARGE
 */
public record ReplicaSpec(
    int group,
    String name,
    Membership founders,
    boolean isNew,
    int maxCommandBytes,
    StateMachineFactory stateMachine) {
  /** A 1 MiB value plus key and framing. */
  public static final int DEFAULT_MAX_COMMAND_BYTES = (1 << 20) + (16 << 10);

  /** The same group, declared new if this node is one of its founders. */
  public ReplicaSpec asNew() {
    return new ReplicaSpec(
        group, name, founders, !founders.isEmpty(), maxCommandBytes, stateMachine);
  }

  /** The same group for a node that only joins it, whatever the node did at its founding. */
  public ReplicaSpec asJoining() {
    return new ReplicaSpec(group, name, Membership.EMPTY, false, maxCommandBytes, stateMachine);
  }

  /**
   * The first membership of a replica without a log. With an empty one, the replica waits for the
   * leader to send log and membership.
   */
  public Membership bootstrap() {
    return isNew ? founders : Membership.EMPTY;
  }

  /**
   * Whether no other member could have data that this node has lost.
   *
   * @param newest the newest membership that the node still knows; if empty, the founders count
   */
  public boolean isOnlyMember(int node, Membership newest) {
    return (newest.isEmpty() ? founders : newest).all().equals(Set.of(node));
  }

  /** Opens a state machine in a folder of the node's disk. */
  @FunctionalInterface
  public interface StateMachineFactory {
    StateMachine open(String directory) throws IOException;
  }
}
