package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.call.GroupCommit;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.job.Job;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Sends the commits of all batches, and chooses the type of request for each. Single-key writes
 * join the router's queue, and small transactions are combined with others that arrive at about the
 * same time ({@link SharedCommit}). A batch that has reserved its keys always commits alone.
 * Unconditional writes to several groups may have to wait for their balancer's turn ({@link
 * CommitTurns}).
 */
public final class Committer {
  /** So many writes in quick succession are no coincidence, even in pipelines on few keys. */
  private static final int MIN_HOT_REPEATS = 6;

  /** A batch that meets locks so often faces holders that take no turns, and must wait for them. */
  private static final int MAX_LOCKED_TURNS = 3;

  /** A commit of so many keys may need many groups, each of which it costs two log entries. */
  private static final int MIN_PIPELINE_KEYS = 8;

  private final BatchContext context;

  private final RecentKeys hotKeys = new RecentKeys(/* maxGapMillis= */ 250);
  private final RecentKeys singleWrites = new RecentKeys(/* maxGapMillis= */ 50);
  private final Consumer<Runnable> sender;
  private final GroupCommit<SharedCommit.Member> transactions;

  private final SharingPolicy sharing;
  private final CommitTurns turns;

  public Committer(BatchContext context) {
    this.context = context;
    this.sharing = new SharingPolicy(context.router.liveness(), context.nanoTime());
    this.turns = new CommitTurns(context, this::sendInTurn);
    this.sender = context.environment.loop().batchingExecutor();
    this.transactions =
        new GroupCommit<>(
            context.environment.router(), context.router::wanRttNanos, this::sendTransactions);
  }

  /**
   * Returns whether a pipeline of unconditional writes must commit in one batch with the others of
   * its kind. They cannot share a commit while a group is slow, and under contention each failure
   * would scatter them. Alone they would multiply the load that has caused the failure. The price
   * is that they all depend on one primary group, which some of them may not need.
   */
  boolean belongsInCommonLane(JobBatch batch) {
    if (batch.isInCommonLane()) {
      // Two batches of one lane mostly have keys in common, and would abort each other.
      return batch.mayRejoinLane()
          && isPipeline(batch)
          && context.router.liveness().lateGroups().isEmpty();
    }
    // Bulk work would make the small pipelines wait for its admission.
    if (!isPipeline(batch)
        || batch.anyJob(Job::isBulk)
        || keysOf(batch) > SharedCommit.MAX_MEMBER_OPS
        || context.router.wanRttNanos() > 0) {
      return false;
    }
    BitSet apart = sharing.groupsApart();
    boolean isSlow =
        apart.isEmpty()
            ? batch.anyJob(job -> job.source.hadStalledBatch)
            : apart.intersects(groupsOf(batch));
    boolean contends =
        (batch.metLock || turns.preventConflicts())
            && context.router.liveness().lateGroups().isEmpty();
    // A commit within one group takes one log entry, and no locks.
    return (isSlow || contends) && groupsOf(batch).cardinality() > 1 && !context.hasDownGroup();
  }

  private static boolean isPipeline(JobBatch batch) {
    return !batch.anyJob(job -> !job.isBlindWrite()) && keysOf(batch) >= MIN_PIPELINE_KEYS;
  }

  private static int keysOf(JobBatch batch) {
    int keys = 0;
    for (Job job : batch.jobs()) {
      keys += job.keys.size();
    }
    return keys;
  }

  private BitSet groupsOf(JobBatch batch) {
    BitSet groups = new BitSet();
    batch.jobs().forEach(job -> job.keys.forEach(key -> groups.set(context.groupOf(key))));
    return groups;
  }

  /**
   * Sends a batch's commit. After a failed one, the batch shares no further transaction. A pipeline
   * gets a second chance, because the cause was probably a slow group that it does not need.
   */
  CompletableFuture<KvAnswer> commit(JobBatch batch, CommitPlan plan, boolean isFirst) {
    boolean hasHotKey =
        plan.ops().size() <= SharedCommit.MAX_MEMBER_OPS
            && plan.putHotKeyFirst(
                key -> hotKeys.recordWrite(key, context.nanoTime()) >= MIN_HOT_REPEATS);
    boolean hadMetLock = batch.metLock;
    batch.lockedCommits += hadMetLock ? 1 : 0;
    boolean mayTakeTurn = isUnconditional(plan) && batch.lockedCommits < MAX_LOCKED_TURNS;
    boolean sharesAgain =
        batch.sharesCommit && !batch.hasSharedAgain && !hadMetLock && isPipeline(batch);
    batch.hasSharedAgain |= sharesAgain;
    batch.commitStartNanos = context.nanoTime();
    batch.metLock = false;
    batch.takesTurn = false;
    batch.reliesOnTurns = mayTakeTurn && turns.preventConflicts();
    // A batch's commit also releases its reservations, which a combined commit cannot do.
    if (!batch.reservesKeys() && !batch.anyJob(Job::mayBlock)) {
      // A MULTI or blocking pop keeps waiting until its commit's outcome is known, which only a
      // transaction supports.
      Command write = batch.anyJob(Job::awaitsOutcome) ? null : plan.asSingleKeyWrite();
      if (write != null && !mayBeReserved(CommandOperation.of(write).key(write))) {
        return context
            .router
            .executeCombined(new KvRequest.Write(write), optionsOf(batch), sender)
            .thenApply(Committer::toTransactionAnswer);
      }
      boolean wantsTurn = mayTakeTurn && turns.areTaken();
      batch.mayShare = (isFirst || sharesAgain || (wantsTurn && hadMetLock)) && maySharePlan(plan);
      if (wantsTurn) {
        SharedCommit.Member member = SharedCommit.Member.of(context, batch, plan, hasHotKey);
        // A commit within one group takes no locks.
        batch.takesTurn = member.groups().cardinality() > 1 && !turns.wouldDelay(member);
        if (batch.takesTurn) {
          batch.onAwaitingTurn(CommitTurns.MAX_TURN_NANOS);
          turns.add(member);
          return member.answer();
        }
      }
      if (batch.mayShare) {
        SharedCommit.Member member = SharedCommit.Member.of(context, batch, plan, hasHotKey);
        transactions.add(member, member.answer(), sender);
        return member.answer();
      }
    }
    return context.router.execute(plan.transaction(batch.reservations.owner), optionsOf(batch));
  }

  /** Must be called on the engine loop when a commit has been answered. */
  void onAnswered(JobBatch batch, CommitPlan plan, KvAnswer answer) {
    if (answer instanceof KvAnswer.Committed && isPipeline(batch)) {
      sharing.recordCommit(() -> groupsOf(batch), context.nanoTime() - batch.commitStartNanos);
    }
    if (isUnconditional(plan)) {
      turns.recordCommit(plan.ops().size(), batch.metLock, batch.takesTurn);
    }
    // The next attempt's reads wait for locks as always.
    batch.reliesOnTurns = false;
    batch.takesTurn = false;
  }

  private static boolean isUnconditional(CommitPlan plan) {
    return plan.writes() && !plan.validates() && plan.ops().size() > 1;
  }

  private static CallOptions optionsOf(JobBatch batch) {
    return new CallOptions(batch.deadline.commitTimeoutNanos(), null, batch);
  }

  private void sendInTurn(List<SharedCommit.Member> members) {
    // Short commits go first, because their wait for Prepares is limited.
    sendTransactions(members.stream().filter(member -> member.batch().mayShare).toList());
    for (SharedCommit.Member member : members) {
      JobBatch batch = member.batch();
      if (!batch.mayShare) {
        var _ =
            CompletableFuture.completedFuture(
                    KvRequest.Txn.ordered(member.ops(), batch.reservations.owner))
                .thenCompose(request -> context.router.execute(request, optionsOf(batch)))
                .thenAccept(member.answer()::complete)
                .exceptionally(unexpected -> {
                  SharedCommit.fail(List.of(member), unexpected);
                  return null;
                });
      }
    }
  }

  /**
   * Returns whether another batch may have reserved the key. The write must then be sent as a
   * transaction, because the group's leader does not check single-key writes against reservations.
   *
   * <p>A hot key, which this balancer has just written, always counts as reserved. This balancer
   * learns of another balancer's reservation some milliseconds late. In that time it would
   * overwrite a hot key again, and so abort the reserving batch on every attempt.
   */
  private boolean mayBeReserved(ByteString key) {
    boolean isHot = singleWrites.recordWrite(key, context.nanoTime()) > 0;
    return isHot || !context.recordCache.isUnreserved(key);
  }

  private boolean maySharePlan(CommitPlan plan) {
    return plan.ops().size() <= SharedCommit.MAX_MEMBER_OPS
        && plan.writesOnlyWholeUserKeys()
        && !(plan.validates() && sharing.isSuspended(context.nanoTime()));
  }

  private static KvAnswer toTransactionAnswer(KvAnswer answer) {
    return switch (answer) {
      case KvAnswer.Written written ->
          new KvAnswer.Committed(written.group(), written.term(), List.of(written.result()));
      case KvAnswer.ConditionFailed failed ->
          new KvAnswer.OpFailed(failed.group(), failed.term(), 0, failed);
      default -> answer;
    };
  }

  private void sendTransactions(List<SharedCommit.Member> members) {
    try {
      for (SharingPolicy.Sharers sharers :
          sharing.divide(members, context.router.wanRttNanos() > 0)) {
        SharedCommit.sendTransactions(context, sharing, sharers);
      }
    } catch (RuntimeException unexpected) {
      SharedCommit.fail(members, unexpected);
    }
  }
}
