package dev.flotilla.simulation.check;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.MembershipStatus;
import dev.flotilla.raft.core.RaftOptions;
import dev.flotilla.simulation.world.Marks;
import dev.flotilla.simulation.world.Violation;

/** The checks of one node's replica of a group, across restarts. */
final class ReplicaChecks {
  final DurabilityChecker durability;
  final QuorumContact contact;
  final LeaderRounds rounds;
  final Candidacy candidacy;

  /** The last index that the replica has sent as leader since its last start. */
  long sentUpTo;

  /** Whether the replica was open when it was last looked at. */
  boolean open;

  /** Whether the node has ever deleted a replica of this group. */
  boolean deleted;

  private final String name;

  /** The replica's last seen incarnation; 0 if it was not a member. */
  private long memberIncarnation;

  ReplicaChecks(String name, RaftOptions options, Marks marks) {
    this.name = name;
    this.durability = new DurabilityChecker(name, marks);
    this.contact = new QuorumContact(name, options);
    this.rounds = new LeaderRounds(name, options);
    this.candidacy = new Candidacy(name);
  }

  void noteIdentity(CoreStatus status) {
    boolean member = status.membershipStatus() == MembershipStatus.MEMBER;
    memberIncarnation = member ? status.incarnation() : 0;
  }

  /** The replica is being deleted, so the node's next one of this group has another identity. */
  void closed() {
    open = false;
    memberIncarnation = 0;
  }

  /** Checks that an undamaged member keeps its identity across a restart (H50). */
  void checkIdentity(CoreStatus status) {
    if (memberIncarnation != 0 && memberIncarnation != status.incarnation()) {
      throw new Violation(
          "whole replicas keep their identity", name + " came back as another replica");
    }
  }
}
