package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.call.GroupCommit;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.slot.KeyHash;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends the commits of all batches, and chooses their form on the wire.
 *
 * <p>Two kinds of commit are combined with others that arrive at about the same time (group
 * commit): writes of a single key, which need no transaction, and small transactions, such as a
 * pipeline of SETs or a MULTI, which share one two-phase commit.
 */
final class Committer {

  private static final long HOT_KEY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int RECENT_KEYS = 1 << 12;

  /**
   * One batch's conflict aborts all batches of a transaction. For this long afterwards, only blind
   * writes share one.
   */
  private static final long SUSPENSION_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * What the batches of one transaction have in common, so that a group that is down delays only
   * its own writers, and none beyond its timeout.
   */
  private record SharingKey(BitSet groups, boolean awaitsOutcome) {}

  private final LaneContext context;
  private final long[] recentHashes = new long[RECENT_KEYS];
  private final long[] recentNanos = new long[RECENT_KEYS];
  private final GroupCommit<SharedCommit.Member> singleKeyWrites;
  private final GroupCommit<SharedCommit.Member> transactions;

  private volatile long suspendedUntilNanos;

  Committer(LaneContext context) {
    this.context = context;
    this.suspendedUntilNanos = context.nanoTime();
    this.singleKeyWrites = queue(writes -> SharedCommit.sendWrites(context, writes));
    this.transactions = queue(this::sendTransactions);
  }

  private GroupCommit<SharedCommit.Member> queue(Consumer<List<SharedCommit.Member>> send) {
    return context.groupCommit(
        context.environment.loop(),
        members -> {
          try {
            send.accept(members);
          } catch (RuntimeException bug) {
            SharedCommit.fail(members, bug);
          }
        });
  }

  CompletableFuture<KvAnswer> commit(LaneBatch batch, CommitPlan plan, boolean isFirstRun) {
    // Only a transaction of its own releases a batch's reservations.
    if (!batch.reservesKeys() && !batch.anyJob(Job::mayBlock)) {
      // Only a transaction can wait for an unknown outcome.
      Command write = batch.anyJob(Job::awaitsOutcome) ? null : plan.asSingleKeyWrite();
      if (write != null && !mayBeReserved(CommandOperation.of(write).key(write))) {
        return enqueue(singleKeyWrites, batch, List.of(write), plan.bytes());
      }
      if (isFirstRun && maySharePlan(plan)) {
        return enqueue(transactions, batch, plan.ops(), plan.bytes());
      }
    }
    return context.router.execute(plan.transaction(batch.reservations.owner), context.call(batch));
  }

  /**
   * Only transactions yield to reservations. A balancer learns of new ones some milliseconds late,
   * in which the writes of a hot key would keep defeating another balancer's batch.
   */
  private boolean mayBeReserved(ByteString key) {
    long hash = KeyHash.of(key);
    int index = (int) (hash & (RECENT_KEYS - 1));
    long now = context.nanoTime();
    boolean isHot = recentHashes[index] == hash && now - recentNanos[index] < HOT_KEY_NANOS;
    recentHashes[index] = hash;
    recentNanos[index] = now;
    return isHot || !context.records.isUnclaimed(key);
  }

  private boolean maySharePlan(CommitPlan plan) {
    return plan.ops().size() <= SharedCommit.MAX_OPS / 2
        && plan.writesOnlyWholeUserKeys()
        && !(plan.validates() && context.nanoTime() - suspendedUntilNanos < 0);
  }

  private void suspendSharing() {
    suspendedUntilNanos = context.nanoTime() + SUSPENSION_NANOS;
  }

  private static CompletableFuture<KvAnswer> enqueue(
      GroupCommit<SharedCommit.Member> queue, LaneBatch batch, List<Command> ops, long bytes) {
    CompletableFuture<KvAnswer> answer = new CompletableFuture<>();
    queue.add(new SharedCommit.Member(batch, ops, bytes, answer), answer);
    return answer;
  }

  private void sendTransactions(List<SharedCommit.Member> members) {
    Map<SharingKey, SharedCommit> open = new LinkedHashMap<>();
    for (SharedCommit.Member member : members) {
      BitSet groups = new BitSet();
      member.keys().forEach(key -> groups.set(context.groupOf(key)));
      SharingKey alike = new SharingKey(groups, member.batch().anyJob(Job::awaitsOutcome));
      SharedCommit shared = open.get(alike);
      if (shared != null && !shared.accepts(member)) {
        shared.sendTransaction(context, this::suspendSharing);
        open.remove(alike);
      }
      open.computeIfAbsent(alike, _ -> new SharedCommit()).add(member);
    }
    open.values().forEach(shared -> shared.sendTransaction(context, this::suspendSharing));
  }
}
