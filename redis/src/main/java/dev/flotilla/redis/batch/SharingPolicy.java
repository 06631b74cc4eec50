package dev.flotilla.redis.batch;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.batch.SharedCommit.Member;
import dev.flotilla.redis.runtime.EngineErrors;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Decides which batches share a two-phase commit, so that a group that stops answering hardly
 * delays the batches that do not need it. Three rules achieve that:
 *
 * <ol>
 *   <li>Every batch needs the transaction's primary group, because a Commit that was sent there
 *       cannot be withdrawn. For the same reason, a batch with a hot key keeps its own primary.
 *   <li>If another group refuses or is slow to prepare, the transaction aborts, and each batch
 *       retries alone. A pipeline may share once more.
 *   <li>Until that group answers quickly again, and while any group is late, its batches share only
 *       with batches that need exactly the same groups. Pipelines that need it become one batch.
 * </ol>
 *
 * <p>Thread-safe.
 */
final class SharingPolicy {
  private static final long PREPARE_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A pause may add 100 ms. The queue and the Prepares get this much, and the retry the rest. */
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(80);

  /** A Prepare is never late before it has taken this many times as long as a usual step. */
  private static final int LATE_FACTOR = 3;

  /** The factor under a load that rules out so short a wait, and at which aborts cost the most. */
  private static final int BUSY_LATE_FACTOR = 4;

  /**
   * How long only blind writes share after frequent rejections, each of which aborts all batches.
   */
  private static final long SUSPENSION_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The shared commits that pay for one rejection without a suspension. */
  private static final int COMMITS_PER_REJECTION = 4;

  private static final int MAX_CREDITS = 8 * COMMITS_PER_REJECTION;

  private static final int MIN_MEMBERS_TO_DELAY_RESOLVE = 4;

  /** Batches that may share a transaction, and a group that all of them need. */
  record Sharers(List<Member> members, int primaryGroup) {}

  /**
   * What batches must have in common: the groups that each needs, or none if they may differ, and
   * whether they keep waiting for a commit with an unknown outcome.
   */
  private record Key(BitSet groups, boolean awaitsOutcome) {}

  private static final BitSet ANY_GROUPS = new BitSet();

  private final Liveness liveness;

  // Guarded by this.
  private final BitSet abortingGroups = new BitSet();
  private final RecentKeys sharedWrites = new RecentKeys(/* maxGapMillis= */ 250);

  /** The shared commits that have not yet paid for a rejection. */
  private int credits;

  private volatile long suspendedUntilNanos;

  SharingPolicy(Liveness liveness, long nowNanos) {
    this.liveness = liveness;
    this.suspendedUntilNanos = nowNanos;
  }

  /** Returns whether batches that validate their reads commit alone for now. */
  boolean isSuspended(long nowNanos) {
    return nowNanos - suspendedUntilNanos < 0;
  }

  /**
   * Divides batches into as few transactions as the rules permit. {@code isDistant} means that
   * there are other sites, where another batch's groups would add round trips.
   */
  synchronized List<Sharers> divide(List<Member> members, boolean isDistant) {
    BitSet apart = groupsApart();
    Map<Key, List<Member>> byKey = new LinkedHashMap<>();
    for (Member member : members) {
      boolean isApart = isDistant || member.groups().intersects(apart);
      Key key = new Key(isApart ? member.groups() : ANY_GROUPS, member.awaitsOutcome());
      byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(member);
    }
    List<Sharers> all = new ArrayList<>();
    for (List<Member> left : byKey.values()) {
      while (!left.isEmpty()) {
        int primary = mostNeededGroup(left);
        List<Member> sharers = left.stream().filter(each -> each.acceptsPrimary(primary)).toList();
        all.add(new Sharers(sharers, primary));
        left.removeIf(each -> each.acceptsPrimary(primary));
      }
    }
    return all;
  }

  /** Returns the groups to which rule 3 applies. */
  synchronized BitSet groupsApart() {
    BitSet apart = liveness.lateGroups();
    apart.or(abortingGroups);
    return apart;
  }

  /** In a tie, the first batch keeps its primary, which it chose for its most contended key. */
  private static int mostNeededGroup(List<Member> members) {
    int[] counts =
        new int[members.stream().mapToInt(each -> each.groups().length()).max().orElse(0)];
    for (Member member : members) {
      member.groups().stream().filter(member::acceptsPrimary).forEach(group -> counts[group]++);
    }
    int best = members.getFirst().opGroups()[0];
    for (int group = 0; group < counts.length; group++) {
      best = counts[group] > counts[best] ? group : best;
    }
    return best;
  }

  /**
   * Returns the wait for the Prepares of a transaction that has spent {@code queuedNanos} in the
   * queue. It follows the load, or a busy cluster would keep aborting. Load slows all groups down
   * and a pause only some, so the fastest group decides.
   */
  long prepareTimeoutNanos(BitSet groups, long queuedNanos) {
    long usualNanos =
        groups.stream()
            .mapToLong(group -> liveness.of(group).usualNanos(/* ofWrites= */ true))
            .min()
            .orElse(0);
    if (LATE_FACTOR * usualNanos > MAX_WAIT_NANOS) {
      return BUSY_LATE_FACTOR * usualNanos;
    }
    long leastNanos =
        Math.clamp(MAX_WAIT_NANOS - queuedNanos, PREPARE_TIMEOUT_NANOS / 2, PREPARE_TIMEOUT_NANOS);
    return Math.max(leastNanos, LATE_FACTOR * usualNanos);
  }

  /**
   * Returns whether a transaction's Resolve waits for the next request, which soon follows if there
   * are many writers. It must not if they keep using the same key: that would be locked again at
   * once, and other balancers could never write it.
   */
  synchronized boolean delaysResolve(int members, List<Command> ops, long nowNanos) {
    if (members < MIN_MEMBERS_TO_DELAY_RESOLVE) {
      return false;
    }
    boolean hasHotKey = false;
    for (Command op : ops) {
      hasHotKey |= sharedWrites.recordWrite(CommandOperation.of(op).key(op), nowNanos) >= 2;
    }
    return !hasHotKey;
  }

  /** Records a successful step in one of a transaction's {@code groups}. */
  synchronized void recordStep(int group, BitSet groups, long tookNanos) {
    if (abortingGroups.get(group)
        && groups.cardinality() > 1
        && tookNanos < prepareTimeoutNanos(groups, 0)) {
      abortingGroups.clear(group);
    }
  }

  /** Records a successful commit, none of whose steps can have taken longer than it did. */
  synchronized void recordCommit(Supplier<BitSet> groups, long tookNanos) {
    if (!abortingGroups.isEmpty()) {
      BitSet all = groups.get();
      all.stream().forEach(group -> recordStep(group, all, tookNanos));
    }
  }

  synchronized void recordAbortBy(int group) {
    abortingGroups.set(group);
  }

  /** Records how a transaction of several batches has ended. */
  synchronized void recordOutcome(KvAnswer answer, long nowNanos) {
    if (answer instanceof KvAnswer.Committed) {
      credits = Math.min(credits + 1, MAX_CREDITS);
      return;
    }
    // A group that refuses at once, as with a full disk, would otherwise abort the others forever.
    if (answer instanceof Failed failed && failed.code() != FailureCode.KEY_LOCKED) {
      recordAbortBy(failed.group());
    }
    if (answer instanceof Failed failed && EngineErrors.isGroupDown(failed)) {
      return;
    }
    if (credits >= COMMITS_PER_REJECTION) {
      credits -= COMMITS_PER_REJECTION;
    } else {
      suspendedUntilNanos = nowNanos + SUSPENSION_NANOS;
    }
  }
}
