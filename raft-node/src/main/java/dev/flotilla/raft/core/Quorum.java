package dev.flotilla.raft.core;

import java.util.Arrays;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;

/**
 * Computes the majorities of a membership. While it is joint, every quorum needs a majority of the
 * incoming and a majority of the outgoing voters (Raft thesis §4.3). All quorums (vote, pre-vote,
 * commit, ReadIndex, lease, check-quorum) are computed here, so that none can forget one of the two
 * voter sets (hazard H6 in docs/internals/hazards.md).
 *
 * <p>Each voter counts once, however often it replied. An empty outgoing set is ignored. The empty
 * membership of a replica that waits to join a group has no quorum.
 */
final class Quorum {
  private final int[] incoming;
  private final int[] outgoing;
  private final long[] scratch;

  Quorum(Membership membership) {
    incoming = toSortedArray(membership.voters());
    outgoing = toSortedArray(membership.outgoingVoters());
    scratch = new long[Math.max(incoming.length, outgoing.length)];
    if (incoming.length == 0 && !membership.isEmpty()) {
      throw new IllegalArgumentException("a membership needs at least one voter: " + membership);
    }
  }

  /** Returns the largest value that a quorum has reached, such as a match index or a round. */
  long quorumValue(IntToLongFunction valueOf) {
    long value = majorityValue(incoming, valueOf);
    return outgoing.length == 0 ? value : Math.min(value, majorityValue(outgoing, valueOf));
  }

  boolean isSatisfiedBy(IntPredicate agrees) {
    return majorityOf(incoming, agrees) && (outgoing.length == 0 || majorityOf(outgoing, agrees));
  }

  /** Returns whether the refusals leave no majority in one of the voter sets. */
  boolean isBlockedBy(IntPredicate refuses) {
    return blockedIn(incoming, refuses) || (outgoing.length != 0 && blockedIn(outgoing, refuses));
  }

  /**
   * Returns whether all voters agree. Unlike in standard Raft, a new group's first election must be
   * unanimous. Otherwise a majority of voters that have lost their disks could take the group for
   * new, and elect a leader with an empty log although another voter still has the data.
   */
  boolean allMatch(IntPredicate agrees) {
    return count(incoming, agrees) == incoming.length && count(outgoing, agrees) == outgoing.length;
  }

  boolean anyMatch(IntPredicate refuses) {
    return count(incoming, refuses) > 0 || count(outgoing, refuses) > 0;
  }

  boolean isSoleVoter(int node) {
    return isSatisfiedBy(voter -> voter == node);
  }

  private long majorityValue(int[] voters, IntToLongFunction valueOf) {
    int count = voters.length;
    if (count == 0) {
      return Long.MIN_VALUE;
    }
    for (int i = 0; i < count; i++) {
      scratch[i] = valueOf.applyAsLong(voters[i]);
    }
    Arrays.sort(scratch, 0, count);
    return scratch[(count - 1) / 2]; // count/2 + 1 voters have this value or more
  }

  private static boolean majorityOf(int[] voters, IntPredicate agrees) {
    return count(voters, agrees) > voters.length / 2;
  }

  private static boolean blockedIn(int[] voters, IntPredicate refuses) {
    return voters.length - count(voters, refuses) <= voters.length / 2;
  }

  private static int count(int[] voters, IntPredicate test) {
    int count = 0;
    for (int voter : voters) {
      if (test.test(voter)) {
        count++;
      }
    }
    return count;
  }

  private static int[] toSortedArray(Set<Integer> nodes) {
    return nodes.stream().mapToInt(Integer::intValue).sorted().toArray();
  }
}
