package dev.flotilla.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Randomly adds and removes members and wipes their disks, within the group's fault tolerance. In
 * every membership that any node holds, and in every membership that may follow from it, a majority
 * of the voters has lost no data since their incarnations were registered.
 */
final class MemberChaos {
  private static final int FOUNDERS = 3;

  private static final int NODES = 5;

  private MemberChaos() {}

  /** Requests a random change to the membership that the node knows. */
  static void change(CoreCluster cluster, SimNode node, SplittableRandom random) {
    if (!node.isUp()) {
      return;
    }
    Membership current = node.status().membership();
    TreeSet<Integer> voters = new TreeSet<>();
    TreeSet<Integer> learners = new TreeSet<>();
    TreeMap<Integer, Member> members = new TreeMap<>(current.members());
    for (int id = 1; id <= NODES; id++) {
      Member member = current.member(id);
      boolean mayVote =
          !current.isInitialised()
              || current.voters().contains(id)
              || (current.isLearner(id) && member.isRegistered());
      switch (random.nextInt(5)) {
        case 0, 1 -> (mayVote ? voters : learners).add(id);
        case 2 -> learners.add(id);
        case 3 -> {
          if (current.voters().contains(id)) {
            voters.add(id);
          }
        }
        default -> {}
      }
      int replaced = random.nextInt(3) == 0 ? 1 + random.nextInt(NODES) : 0;
      boolean promote = learners.contains(id) && random.nextBoolean();
      members.put(
          id,
          promote
              ? member.withPromotion(replaced == id ? 0 : replaced)
              : member.withoutPromotion());
    }
    if (voters.isEmpty()) {
      return;
    }
    Membership target = new Membership(voters, Set.of(), learners, Set.of(), members);
    if (keepsMajority(cluster, target, 0)) {
      cluster.change(node, target);
    }
  }

  /** Wipes a random node's disk, if the group can tolerate the loss. */
  static void wipe(CoreCluster cluster, SplittableRandom random) {
    SimNode victim = cluster.any();
    boolean bearable =
        cluster.all().stream()
            .allMatch(node ->
                keepsMajority(cluster, node.status().membership(), victim.id)
                    && keepsMajority(cluster, node.membershipOnDisk(), victim.id));
    bearable &=
        cluster.askedLately().stream()
            .allMatch(target -> keepsMajority(cluster, target, victim.id));
    List<SimNode> others = cluster.all().stream().filter(node -> node != victim).toList();
    boolean initialised = others.stream().anyMatch(SimNode::knowsInitialised);
    // A node that is added before the group is initialized has no configuration to restart with. At
    // that stage nothing signals that a wiped node has caught up, so wipe at most one.
    boolean another = others.stream().anyMatch(node -> node.identity().incarnation() > node.id);
    if (!bearable || (!initialised && (victim.id > FOUNDERS || another))) {
      return;
    }
    // A wiped initial member may restart with the bootstrap membership. Before the group is
    // initialized it must, because all initial members are needed. Afterwards this is optional.
    boolean founds = victim.id <= FOUNDERS && (!initialised || random.nextBoolean());
    if (victim.isUp()) {
      victim.crash();
    }
    victim.wipe(founds ? Membership.ofVoters(Set.of(1, 2, 3)) : Membership.EMPTY);
    if (random.nextBoolean()) {
      victim.start();
    }
  }

  private static boolean keepsMajority(CoreCluster cluster, Membership membership, int lost) {
    if (membership.isEmpty()) {
      return true;
    }
    boolean newcomerWaits = membership.members().values().stream().anyMatch(Member::promote);
    if (membership.isVoter(lost) && !membership.isInitialised() && newcomerWaits) {
      return false; // about to be initialised with no voter to spare
    }
    TreeSet<Integer> voters = new TreeSet<>(membership.voters());
    List<Integer> replaced = new ArrayList<>();
    for (Member member : membership.members().values()) {
      if (member.promote()) {
        voters.add(member.node());
        if (member.replaces() != 0) {
          replaced.add(member.replaces());
        }
      }
    }
    return wholeOf(cluster, membership, voters, lost) - replaced.size() > voters.size() / 2
        && wholeOf(cluster, membership, membership.voters(), lost) > membership.voters().size() / 2
        && (!membership.isJoint()
            || wholeOf(cluster, membership, membership.outgoingVoters(), lost)
                > membership.outgoingVoters().size() / 2);
  }

  private static long wholeOf(
      CoreCluster cluster, Membership membership, Set<Integer> voters, int lost) {
    return voters.stream()
        .filter(id -> id != lost)
        .filter(id -> {
          ReplicaIdentity identity = cluster.node(id).identity();
          long bound = membership.incarnationOf(id);
          if (identity.replacement()
              && cluster.node(id).membershipOnDisk().incarnationOf(id) != identity.incarnation()) {
            // the replacement does not know yet that it is registered, so it does not vote
            return false;
          }
          return bound == 0
              ? !membership.isInitialised() && !identity.replacement()
              : bound == identity.incarnation();
        })
        .count();
  }
}
