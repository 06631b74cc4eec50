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
    incoming = ascending(membership.voters());
    outgoing = ascending(membership.outgoingVoters());
    scratch = new long[Math.max(incoming.length, outgoing.length)];
    if (incoming.length == 0 && !membership.isEmpty()) {
      throw new IllegalArgumentException("a membership needs at least one voter: " + membership);
    }
  }

  /**
   * Returns the largest value that a quorum has reached. Given match indexes, this is the index
   * stored on a quorum; given contact times, the time since which a quorum has responded; given
   * heartbeat round numbers, the last round that a quorum has acknowledged.
   */
  long reached(IntToLongFunction valueOf) {
    long value = reachedBy(incoming, valueOf);
    return outgoing.length == 0 ? value : Math.min(value, reachedBy(outgoing, valueOf));
  }

  boolean holds(IntPredicate yes) {
    return majorityOf(incoming, yes) && (outgoing.length == 0 || majorityOf(outgoing, yes));
  }

  /**
   * Returns whether a vote is lost, because the refusals leave no majority in one of the voter
   * sets.
   */
  boolean cannotHold(IntPredicate no) {
    return blockedIn(incoming, no) || (outgoing.length != 0 && blockedIn(outgoing, no));
  }

  /** Returns whether all voters agree, as the first election of a group requires. */
  boolean allMatch(IntPredicate yes) {
    return count(incoming, yes) == incoming.length && count(outgoing, yes) == outgoing.length;
  }

  boolean anyMatch(IntPredicate no) {
    return count(incoming, no) > 0 || count(outgoing, no) > 0;
  }

  boolean isAlone(int node) {
    return holds(voter -> voter == node);
  }

  private long reachedBy(int[] voters, IntToLongFunction valueOf) {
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

  private static boolean majorityOf(int[] voters, IntPredicate yes) {
    return count(voters, yes) > voters.length / 2;
  }

  private static boolean blockedIn(int[] voters, IntPredicate no) {
    return voters.length - count(voters, no) <= voters.length / 2;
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

  private static int[] ascending(Set<Integer> nodes) {
    return nodes.stream().mapToInt(Integer::intValue).sorted().toArray();
  }
}
