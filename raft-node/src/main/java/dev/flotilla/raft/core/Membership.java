package dev.flotilla.raft.core;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The Raft configuration of a group. While {@code outgoingVoters} is not empty, the configuration
 * is joint, and every decision (vote, commit, read, check-quorum) needs a majority of both voter
 * sets (Raft thesis §4.3, hazard H6 in docs/internals/hazards.md). A member is registered once the
 * membership records its incarnation.
 *
 * @param voters the (incoming) voters, by node id
 * @param outgoingVoters the voters being replaced; empty unless joint
 * @param learners the nodes that receive the log and are in no quorum
 * @param learnersNext outgoing voters that become learners when the joint configuration ends
 * @param members the details of the nodes in these sets, and of no others; a node without details
 *     is {@link Member#unregistered}
 */
public record Membership(
    Set<Integer> voters,
    Set<Integer> outgoingVoters,
    Set<Integer> learners,
    Set<Integer> learnersNext,
    SortedMap<Integer, Member> members) {

  /**
   * The membership of a replica that waits to join a group. It accepts entries and snapshots from a
   * leader, and neither votes nor campaigns before it receives a membership.
   */
  public static final Membership EMPTY =
      new Membership(Set.of(), Set.of(), Set.of(), Set.of(), new TreeMap<>());

  public Membership {
    voters = Collections.unmodifiableSortedSet(new TreeSet<>(voters));
    outgoingVoters = Collections.unmodifiableSortedSet(new TreeSet<>(outgoingVoters));
    learners = Collections.unmodifiableSortedSet(new TreeSet<>(learners));
    learnersNext = Collections.unmodifiableSortedSet(new TreeSet<>(learnersNext));
    for (int learner : learners) {
      if (voters.contains(learner) || outgoingVoters.contains(learner)) {
        throw new IllegalArgumentException("node " + learner + " is both voter and learner");
      }
    }
    TreeMap<Integer, Member> known = new TreeMap<>();
    for (Map.Entry<Integer, Member> entry : members.entrySet()) {
      int node = entry.getKey();
      Member member = entry.getValue();
      if (member.node() != node) {
        throw new IllegalArgumentException("node " + node + " is described as " + member);
      }
      boolean belongs =
          voters.contains(node) || outgoingVoters.contains(node) || learners.contains(node);
      if (belongs && !member.hasOnlyDefaults()) {
        known.put(node, member);
      }
    }
    members = Collections.unmodifiableSortedMap(known);
  }

  public Membership(
      Set<Integer> voters,
      Set<Integer> outgoingVoters,
      Set<Integer> learners,
      Set<Integer> learnersNext) {
    this(voters, outgoingVoters, learners, learnersNext, new TreeMap<>());
  }

  public static Membership ofVoters(Set<Integer> voters) {
    return new Membership(voters, Set.of(), Set.of(), Set.of());
  }

  public Membership withMembers(SortedMap<Integer, Member> newMembers) {
    return new Membership(voters, outgoingVoters, learners, learnersNext, newMembers);
  }

  public Membership with(Member member) {
    TreeMap<Integer, Member> changed = new TreeMap<>(members);
    changed.put(member.node(), member);
    return withMembers(changed);
  }

  /** Returns the details of a node, or {@link Member#unregistered} if there are none. */
  public Member member(int node) {
    Member member = members.get(node);
    return member == null ? Member.unregistered(node) : member;
  }

  /** Returns the incarnation of the node's registered replica, or 0 if there is none. */
  public long incarnationOf(int node) {
    return member(node).incarnation();
  }

  /**
   * Returns whether any member is registered. Until then the group cannot tell a voter that lost
   * its disk from one that never had data.
   */
  public boolean isInitialised() {
    for (Member member : members.values()) {
      if (member.isRegistered()) {
        return true;
      }
    }
    return false;
  }

  public boolean areAllRegistered() {
    return areRegistered(voters) && areRegistered(outgoingVoters) && areRegistered(learners);
  }

  private boolean areRegistered(Set<Integer> nodes) {
    for (int node : nodes) {
      if (incarnationOf(node) == 0) {
        return false;
      }
    }
    return true;
  }

  public boolean isEmpty() {
    return voters.isEmpty() && outgoingVoters.isEmpty() && learners.isEmpty();
  }

  public boolean isJoint() {
    return !outgoingVoters.isEmpty();
  }

  /** Returns whether the node votes, in either half of a joint configuration. */
  public boolean isVoter(int node) {
    return voters.contains(node) || outgoingVoters.contains(node);
  }

  public boolean isLearner(int node) {
    return learners.contains(node);
  }

  public boolean contains(int node) {
    return isVoter(node) || isLearner(node);
  }

  /**
   * Formats the membership for logs and status pages, as in {@code voters 1#7f 2#9c outgoing 1#7f
   * 2#9c 3#11 learners 4#2a+3}. The number after # is the incarnation. A + marks a learner to be
   * promoted, followed by the node that it replaces.
   */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    describe(text, "voters", voters);
    describe(text, " outgoing", outgoingVoters);
    describe(text, " learners", learners);
    describe(text, " learners next", learnersNext);
    return isEmpty() ? "nobody" : text.toString();
  }

  private void describe(StringBuilder text, String label, Set<Integer> nodes) {
    if (!nodes.isEmpty()) {
      text.append(label);
    }
    for (int node : nodes) {
      Member member = member(node);
      text.append(' ').append(node);
      if (member.isRegistered()) {
        text.append('#').append(Long.toHexString(member.incarnation()));
      }
      if (member.promote()) {
        text.append('+').append(member.replaces() == 0 ? "" : member.replaces());
      }
    }
  }

  public Set<Integer> all() {
    TreeSet<Integer> all = new TreeSet<>(voters);
    all.addAll(outgoingVoters);
    all.addAll(learners);
    return all;
  }
}
