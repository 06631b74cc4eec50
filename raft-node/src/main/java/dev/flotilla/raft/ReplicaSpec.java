package dev.flotilla.raft;

import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.fsm.StateMachine;
import java.io.IOException;
import java.util.Set;

/**
 * Describes this node's replica of a Raft group.
 *
 * @param founders the group's initial membership, or {@link Membership#EMPTY} if this node joined
 *     later
 * @param isNew whether the operator declares that the group does not exist yet. An empty disk does
 *     not prove that: if all initial members lost their disks, they would create the group a second
 *     time while other members still have its data (H50 in docs/internals/hazards.md)
 * @param maxCommandBytes the size above which a command or query is rejected as TOO_LARGE
 */
public record ReplicaSpec(
    int group,
    String name,
    Membership founders,
    boolean isNew,
    int maxCommandBytes,
    StateMachineFactory stateMachine) {
  /** The default limit, which allows a 1 MiB value plus its key and framing. */
  public static final int DEFAULT_MAX_COMMAND_BYTES = (1 << 20) + (16 << 10);

  /** Returns a copy that declares the group new if this node is one of its initial members. */
  public ReplicaSpec asNew() {
    return new ReplicaSpec(
        group, name, founders, !founders.isEmpty(), maxCommandBytes, stateMachine);
  }

  /** Returns a copy with which the node only joins the group, even if it was an initial member. */
  public ReplicaSpec asJoining() {
    return new ReplicaSpec(
        group, name, Membership.EMPTY, /* isNew= */ false, maxCommandBytes, stateMachine);
  }

  /**
   * Returns the initial membership for a replica that has no log. If the result is empty, the
   * replica waits for the leader to send the log and the membership.
   */
  public Membership bootstrap() {
    return isNew ? founders : Membership.EMPTY;
  }

  /**
   * Returns whether the node is the group's only member, so that no other member can have data that
   * it has lost.
   *
   * @param newest the newest membership that the node still knows. If it is empty, the initial
   *     membership is used
   */
  public boolean isOnlyMember(int node, Membership newest) {
    return (newest.isEmpty() ? founders : newest).all().equals(Set.of(node));
  }

  /** Opens a state machine in a directory on the node's disk. */
  @FunctionalInterface
  public interface StateMachineFactory {
    StateMachine open(String directory) throws IOException;
  }
}
