package dev.flotilla.backup.recover;

import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Members;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Describes whether a Raft group can still elect a leader, according to its newest known
 * membership.
 *
 * @param voters the voters, including both configurations during joint consensus
 * @param finalVoterCount the number of voters once any membership change completes
 * @param hasQuorum whether enough voters respond and have not lost their data
 * @param hasEveryWrite whether the responding voters are known to have every committed entry
 *     between them
 * @param unaccountedVoters the voters that neither respond nor have been declared lost
 */
record QuorumStatus(
    String name,
    List<Integer> voters,
    int finalVoterCount,
    Optional<Integer> leader,
    boolean hasQuorum,
    boolean hasEveryWrite,
    List<Integer> unaccountedVoters) {

  static QuorumStatus of(ClusterSurvey survey, int group) {
    SortedMap<Integer, ReplicaStatus> replicas = survey.replicas(group);
    ReplicaStatus newest = newestMembership(survey, group);
    List<MemberStatus> voters =
        newest.getMembersList().stream().filter(MemberStatus::getVoter).toList();
    Predicate<MemberStatus> canVote = voter -> canVote(voter, replicas.get(voter.getNode()));
    Predicate<MemberStatus> hasLog =
        voter ->
            replicas
                    .getOrDefault(voter.getNode(), ReplicaStatus.getDefaultInstance())
                    .getLastIndex()
                > 0;
    Optional<Integer> leader =
        replicas.entrySet().stream()
            .filter(replica -> replica.getValue().getRole() == Role.ROLE_LEADER)
            .max(Comparator.comparingLong(replica -> replica.getValue().getTerm()))
            .map(Map.Entry::getKey);
    // Until a new group has registered its members' incarnations, an election needs all voters.
    boolean isFirstElection =
        replicas.values().stream()
            .flatMap(replica -> replica.getMembersList().stream())
            .allMatch(member -> member.getIncarnation() == 0);
    boolean hasQuorum =
        isFirstElection
            ? !voters.isEmpty() && voters.stream().allMatch(canVote)
            : isMajority(voters, MemberStatus::getLeaving, hasLog.and(canVote))
                && isMajority(voters, MemberStatus::getArriving, hasLog.and(canVote));
    // Any half of the voters intersects every majority, so one of them has each committed entry,
    // and would also know of any newer committed membership.
    boolean hasEveryWrite =
        newest.getMembershipSettled()
            && 2 * voters.stream().filter(canVote).count() >= voters.size();
    List<Integer> nodes = voters.stream().map(MemberStatus::getNode).toList();
    return new QuorumStatus(
        survey.groupName(group),
        nodes,
        (int) voters.stream().filter(voter -> !voter.getLeaving()).count(),
        leader,
        hasQuorum || leader.isPresent(),
        hasEveryWrite,
        nodes.stream()
            .filter(node -> !survey.reports().hasResponded(node) && !survey.lost().contains(node))
            .toList());
  }

  private static ReplicaStatus newestMembership(ClusterSurvey survey, int group) {
    Members recorded =
        survey.state().groups().getOrDefault(group, GroupLayout.getDefaultInstance()).getMembers();
    Comparator<ReplicaStatus> byAge =
        Comparator.comparingLong(ReplicaStatus::getMembershipTerm)
            .thenComparingLong(ReplicaStatus::getMembershipIndex);
    ReplicaStatus.Builder fromMetadata =
        ReplicaStatus.newBuilder()
            .setMembershipTerm(recorded.getTerm())
            .setMembershipIndex(recorded.getIndex());
    recorded
        .getMembersList()
        .forEach(
            it -> fromMetadata.addMembersBuilder().setNode(it.getNode()).setVoter(it.getVoter()));
    return survey.replicas(group).values().stream()
        .filter(replica -> replica.getMembersCount() > 0)
        .max(byAge.thenComparing(ReplicaStatus::getMembershipSettled))
        .filter(replica -> byAge.compare(replica, fromMetadata.build()) >= 0)
        .orElse(fromMetadata.build());
  }

  /**
   * Returns whether the replica counts as the registered voter. A node restarted on an empty disk
   * responds, but has lost what it acknowledged, and has a different incarnation (H50).
   */
  private static boolean canVote(MemberStatus voter, @Nullable ReplicaStatus replica) {
    return replica != null
        && replica.getRole() != Role.ROLE_FAILED
        && replica.getMembershipStatus() == MembershipStatus.MEMBERSHIP_STATUS_MEMBER
        && (voter.getIncarnation() == 0 || voter.getIncarnation() == replica.getIncarnation());
  }

  private static boolean isMajority(
      List<MemberStatus> voters,
      Predicate<MemberStatus> excluded,
      Predicate<MemberStatus> canVote) {
    List<MemberStatus> configuration = voters.stream().filter(excluded.negate()).toList();
    return configuration.stream().filter(canVote).count() > configuration.size() / 2;
  }

  /** Refuses the recovery unless the majority is permanently lost. */
  void requireQuorumLost(ClusterSurvey survey) {
    if (leader.isPresent()) {
      throw new RecoveryRefused(
          "%s has a leader, %s, so it has not lost its majority."
              .formatted(name, survey.name(leader.get())),
          "To replace a lost node, see flotilla nodes remove.");
    }
    if (hasQuorum) {
      throw new RecoveryRefused(
          "A majority of " + name + " answers, and has not elected a leader yet.",
          "See flotilla status.");
    }
    if (!unaccountedVoters.isEmpty()) {
      throw new RecoveryRefused(
          "%s of %s %s not answer, and may have writes that no other node has."
              .formatted(
                  survey.names(unaccountedVoters),
                  name,
                  unaccountedVoters.size() == 1 ? "does" : "do"),
          "Start every node that can be started. Name those that are gone for good with --lost.");
    }
  }
}
