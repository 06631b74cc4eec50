package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.MembershipStatus;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;

/**
 * The simulator's checkers for one node's replica of a group, which persist across the node's
 * restarts. A replica's identity is its incarnation, a random id that changes when its data is
 * lost. Coverage marks count the situations that runs are expected to reach.
 */
final class ReplicaChecks {
  final DurabilityChecker durability;

  /** Checks that a leader steps down when no quorum responds. */
  final QuorumContactChecker quorumContact;

  /** Checks that reads and read leases rest on heartbeats that a quorum has acknowledged. */
  final HeartbeatRoundChecker heartbeatRounds;

  final ElectionChecker election;

  /** The last log index that the replica has sent to followers as leader since its last start. */
  long sentUpTo;

  /** Whether the replica was running on its node when the simulator last checked that node. */
  boolean open;

  /** Whether the node has ever deleted a replica of this group. */
  boolean deleted;

  private final String name;

  /** The replica's last seen incarnation, or 0 if the replica was not a member. */
  private long memberIncarnation;

  ReplicaChecks(String name, RaftOptions options, CoverageMarks marks) {
    this.name = name;
    this.durability = new DurabilityChecker(name, marks);
    this.quorumContact = new QuorumContactChecker(name, options);
    this.heartbeatRounds = new HeartbeatRoundChecker(name, options);
    this.election = new ElectionChecker(name);
  }

  void recordIdentity(CoreStatus status) {
    boolean member = status.membershipStatus() == MembershipStatus.MEMBER;
    memberIncarnation = member ? status.incarnation() : 0;
  }

  /**
   * Records that the replica is being deleted, so the node's next replica of this group will have a
   * different incarnation.
   */
  void onClosed() {
    open = false;
    memberIncarnation = 0;
  }

  /**
   * Checks that an undamaged member keeps its incarnation across a restart (H50 in
   * docs/internals/hazards.md).
   */
  void checkIdentity(CoreStatus status) {
    if (memberIncarnation != 0 && memberIncarnation != status.incarnation()) {
      throw new Violation(
          "whole replicas keep their identity", name + " came back as another replica");
    }
  }
}
