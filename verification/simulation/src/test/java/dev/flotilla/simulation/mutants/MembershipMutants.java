package dev.flotilla.simulation.mutants;

import java.util.List;

/** Mutants of quorum counting and membership changes. */
final class MembershipMutants {
  private MembershipMutants() {}

  static List<Mutant> all() {
    return List.of(
        Mutant.of(
                "change-before-commit-of-the-term",
                "H45",
                "members are changed before an entry of the leader's term is committed")
            .in(Focus.MEMBERS)
            .edit(
                "ConfigChange",
                "return replica.committedInTerm() && replica.memberships.effectiveIndex()",
                "return replica.memberships.effectiveIndex()"),
        Mutant.of(
                "two-changes-at-once",
                "H46",
                "members are changed while an earlier change is not committed")
            .in(Focus.MEMBERS)
            .edit(
                "ConfigChange",
                "&& replica.memberships.effectiveIndex() <= replica.commitment.index()"
                    + " && !replica.memberships.effective().isJoint()",
                "&& !replica.memberships.effective().isJoint()"),
        Mutant.of(
                "joint-counts-new-voters-only",
                "H6",
                "while a configuration is joint, only its incoming half is asked")
            .in(Focus.MEMBERS)
            .edit(
                "Quorum",
                "return outgoing.length == 0 ? value : Math.min(value, majorityValue(outgoing,"
                    + " valueOf));",
                "return value;")
            .edit(
                "Quorum",
                "return majorityOf(incoming, agrees) && (outgoing.length == 0 || majorityOf(outgoing,"
                    + " agrees));",
                "return majorityOf(incoming, agrees);"),
        Mutant.of("learners-counted", "H48", "learners count like voters")
            .in(Focus.MEMBERS)
            .edit(
                "Quorum",
                "incoming = toSortedArray(membership.voters());",
                "java.util.TreeSet<Integer> everyone = new"
                    + " java.util.TreeSet<>(membership.voters());\n"
                    + "    everyone.addAll(membership.learners());\n"
                    + "    incoming = toSortedArray(everyone);"),
        Mutant.of(
                "initialised-by-a-majority",
                "H50",
                "a group's first leader is elected by a majority, not by all voters")
            .in(Focus.ELECTIONS)
            .edit(
                "ReplicaState",
                "return identity.incarnation() != 0 && !memberships.effective().isInitialised();",
                "return identity.incarnation() == 0;"),
        Mutant.of(
                "votes-of-replaced-replicas-counted",
                "H50",
                "a replica that lost its disk still votes")
            .in(Focus.ELECTIONS_AFTER_LOST_DISKS)
            .edit(
                "ReplicaState",
                "return registered == 0 ? !membership.isInitialised() : registered == incarnation;",
                "return true;")
            .edit(
                "ReplicaState",
                "return registered == 0 ? !identity.replacement() : registered == identity.incarnation();",
                "return true;"),
        Mutant.of(
                "acknowledgements-of-replaced-replicas-counted",
                "H50",
                "what a replica that lost its disk acknowledges counts as its predecessor's")
            .in(Focus.LOST_DISKS)
            .edit(
                "ReplicaState",
                "return registered == 0 || registered == incarnation;",
                "return true;"),
        Mutant.of(
                "identity-kept-at-the-second-damage",
                "H50",
                "a replica that rejoined and is damaged again passes for the one that rejoined")
            .within(500)
            .in(Focus.DAMAGE)
            .edit(
                "ReplicaDirectory",
                "return justCreated && isRejoining();",
                "return isRejoining();"),
        Mutant.of(
                "snapshot-keeps-newer-membership",
                "H40",
                "a membership of the replaced log outlives the snapshot")
            .within(500)
            .in(Focus.CUT_OFF)
            .edit(
                "MembershipHistory",
                "void resetTo(SnapshotMeta base) { history.clear();",
                "void resetTo(SnapshotMeta base) {\n"
                    + "    if (effectiveIndex() >= base.index()) {\n"
                    + "      return;\n"
                    + "    }\n"
                    + "    history.clear();"),
        Mutant.of(
                "checkpoint-with-the-newest-membership",
                "H40",
                "a snapshot carries a membership newer than its position")
            .in(Focus.MEMBERS)
            .edit("ApplyQueue", "core.membershipAt(index)", "core.membershipAt(submittedIndex)"),
        Mutant.of(
                "cut-membership-stays",
                "thesis 4.1",
                "a membership whose entry was cut stays in force")
            .within(500)
            .in(Focus.MEMBERS)
            .edit(
                "FollowerHandler",
                "replica.memberships.truncateFrom(index);",
                "if (replica.memberships.effectiveIndex() >= index && index < 0) {\n"
                    + "        replica.memberships.truncateFrom(index);\n"
                    + "      }"),
        Mutant.of("removed-leader-stays", "H49", "a leader that was removed goes on leading")
            .in(Focus.MEMBERS)
            .edit(
                "ConfigChange",
                "boolean leaderRemoved = !effective.isVoter(replica.self);",
                "boolean leaderRemoved = effective.isEmpty();"));
  }
}
