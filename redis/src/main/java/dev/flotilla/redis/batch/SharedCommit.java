package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.redis.job.Job;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A group commit: combines the commits of several batches of Redis commands into one transaction,
 * and serves as its retry policy.
 */
final class SharedCommit implements RetryPolicy {
  static final int MAX_MEMBER_OPS = 128;
  private static final int BYTES_PER_OP = 1 << 10;

  /** The commit of one batch, the group of each operation, and the future for the response. */
  record Member(
      JobBatch batch,
      List<Command> ops,
      int[] opGroups,
      BitSet groups,
      boolean hasHotKey,
      long bytes,
      long createdNanos,
      CompletableFuture<KvAnswer> answer) {
    static Member of(BatchContext context, JobBatch batch, CommitPlan plan, boolean hasHotKey) {
      List<Command> ops = plan.ops();
      int[] opGroups = new int[ops.size()];
      BitSet groups = new BitSet();
      for (int i = 0; i < opGroups.length; i++) {
        opGroups[i] = context.groupOf(CommandOperation.of(ops.get(i)).key(ops.get(i)));
        groups.set(opGroups[i]);
      }
      return new Member(
          batch,
          ops,
          opGroups,
          groups,
          hasHotKey,
          plan.bytes(),
          context.nanoTime(),
          new CompletableFuture<>());
    }

    Stream<ByteString> keys() {
      return ops.stream().map(op -> CommandOperation.of(op).key(op));
    }

    boolean needs(int group) {
      return groups.get(group);
    }

    /** The first operation has the hot key, which the primary group need not lock. */
    boolean acceptsPrimary(int group) {
      return hasHotKey ? group == opGroups[0] : needs(group);
    }

    boolean awaitsOutcome() {
      return batch.anyJob(Job::awaitsOutcome);
    }
  }

  private final List<Member> members = new ArrayList<>();
  private final List<Command> ops = new ArrayList<>();
  private final Set<ByteString> keys = new HashSet<>();
  private final BitSet groups = new BitSet();
  private long bytes;

  /** The operation that is swapped with the first, because the first one's group is the primary. */
  private int primaryOp;

  private final SharingPolicy policy;

  /** The wait for Prepares, or 0 for no limit if all batches need all groups. */
  private long prepareTimeoutNanos;

  /** Whether the batches have their responses, so that a late Prepare no longer concerns them. */
  private volatile boolean hasEnded;

  /**
   * Whether the request fails instead of waiting and retrying. This is the case for a transaction
   * of several batches, because each batch can retry alone.
   */
  private boolean failsFast;

  private boolean delaysResolve;

  /** Whether an attempt may have taken effect, so that failing fast would hide the outcome. */
  private volatile boolean wasInDoubt;

  private SharedCommit(SharingPolicy policy) {
    this.policy = policy;
  }

  private CallOptions callOptions() {
    long timeoutNanos = 0;
    for (Member member : members) {
      timeoutNanos = Math.max(timeoutNanos, member.batch.deadline.commitTimeoutNanos());
    }
    return new CallOptions(timeoutNanos, null, this);
  }

  /**
   * Returns whether a batch can be added to the transaction. Two batches must not share a key,
   * because both writes would get the same revision. The first batch would cache its overwritten
   * value with that revision, and a later revision check would accept the value as current.
   */
  private boolean accepts(Member member, int maxOps) {
    return ops.size() + member.ops.size() <= maxOps
        && bytes + member.bytes <= (long) maxOps * BYTES_PER_OP
        && member.keys().noneMatch(keys::contains);
  }

  private void add(Member member) {
    members.add(member);
    ops.addAll(member.ops);
    member.keys().forEach(keys::add);
    groups.or(member.groups);
    bytes += member.bytes;
  }

  /** Sends the batches' operations in as few transactions as the limits permit. */
  static void sendTransactions(
      BatchContext context, SharingPolicy policy, SharingPolicy.Sharers sharers) {
    // A larger transaction would not return the revisions that the batches cache.
    int maxOps =
        Math.min(
            context.commitSizing.maxSharedOps(context.nanoTime()), TxnLimits.MAX_STORED_RESULTS);
    SharedCommit shared = new SharedCommit(policy);
    for (Member member : sharers.members()) {
      if (!shared.members.isEmpty() && !shared.accepts(member, maxOps)) {
        shared.sendTransaction(context, sharers.primaryGroup());
        shared = new SharedCommit(policy);
      }
      shared.add(member);
    }
    shared.sendTransaction(context, sharers.primaryGroup());
  }

  private void sendTransaction(BatchContext context, int primaryGroup) {
    failsFast = members.size() > 1;
    // The next balancer's turn begins with the answer.
    delaysResolve =
        !members.getFirst().batch.takesTurn
            && policy.delaysResolve(members.size(), ops, context.nanoTime());
    if (!members.stream().allMatch(each -> each.groups.equals(groups))) {
      long queuedNanos = context.nanoTime() - members.getFirst().createdNanos;
      prepareTimeoutNanos = policy.prepareTimeoutNanos(groups, queuedNanos);
    }
    while (failsFast && members.getFirst().opGroups[primaryOp] != primaryGroup) {
      primaryOp++;
    }
    Collections.swap(ops, 0, primaryOp);
    // The lanes already order commits that share keys, so "ordered" tells the router not to queue
    // them again. A shared transaction uses the first batch's reservation owner.
    KvRequest request = KvRequest.Txn.ordered(ops, members.getFirst().batch.reservations.owner);
    var _ =
        context
            .router
            .execute(request, callOptions())
            .thenAccept(answer -> {
              hasEnded = true;
              if (failsFast) {
                policy.recordOutcome(answer, context.nanoTime());
              }
              if (answer instanceof Failed failed
                  && failed.code() == FailureCode.KEY_LOCKED
                  && !members.stream().allMatch(member -> member.batch.reliesOnTurns)) {
                context.commitSizing.recordConflict(ops.size(), context.nanoTime());
              }
              completeMembers(unswap(answer));
            })
            .exceptionally(unexpected -> {
              fail(members, unexpected);
              return null;
            });
  }

  /** Fails all members after an unexpected exception, so that no connection waits forever. */
  static void fail(List<Member> members, Throwable unexpected) {
    members.forEach(member -> member.answer.completeExceptionally(unexpected));
  }

  /** Returns the response in the order of the batches' operations. */
  private KvAnswer unswap(KvAnswer answer) {
    if (answer instanceof KvAnswer.Committed committed && committed.results().size() > primaryOp) {
      List<CommandResult> results = new ArrayList<>(committed.results());
      Collections.swap(results, 0, primaryOp);
      return new KvAnswer.Committed(answer.group(), answer.term(), results);
    }
    if (answer instanceof KvAnswer.OpFailed failed
        && (failed.op() == 0 || failed.op() == primaryOp)) {
      return new KvAnswer.OpFailed(
          answer.group(), answer.term(), primaryOp - failed.op(), failed.cause());
    }
    return answer;
  }

  private void completeMembers(KvAnswer answer) {
    int from = 0;
    for (Member member : members) {
      int to = from + member.ops.size();
      member.answer.complete(failsFast ? sliceAnswer(answer, member, from, to) : answer);
      from = to;
    }
  }

  /**
   * Returns one batch's share of the response. A rejection that another batch may have caused is
   * reported as a transient failure.
   */
  private static KvAnswer sliceAnswer(KvAnswer shared, Member member, int from, int to) {
    if (shared instanceof KvAnswer.Committed committed) {
      List<CommandResult> all = committed.results();
      return new KvAnswer.Committed(
          shared.group(), shared.term(), all.isEmpty() ? all : all.subList(from, to));
    }
    if (shared instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof KvAnswer.ConditionFailed
        && failed.op() >= from
        && failed.op() < to) {
      return new KvAnswer.OpFailed(
          shared.group(), shared.term(), failed.op() - from, failed.cause());
    }
    String reason = "the transaction that it shared was refused";
    // A batch backs off for as long as the named group refuses requests.
    int group = member.needs(shared.group()) ? shared.group() : 0;
    return shared.outcome().isUnknown()
        ? shared
        : Failed.notApplied(group, shared.term(), FailureCode.OVERLOADED, reason);
  }

  @Override
  public boolean mayRetry(boolean inDoubt) {
    if (hasEnded) {
      return false;
    }
    long retryingMembers =
        members.stream().filter(member -> member.batch.mayRetry(inDoubt)).count();
    if (inDoubt) {
      wasInDoubt = true;
    }
    return inDoubt || (failsFast && wasInDoubt)
        ? retryingMembers > 0
        : !failsFast && retryingMembers == members.size();
  }

  /**
   * Returns whether to keep waiting for the outcome of a commit that may have taken effect. If one
   * batch wants to wait, all are marked as waiting, because they commit together.
   */
  @Override
  public boolean awaitsOutcome() {
    boolean waits = members.stream().anyMatch(member -> member.batch.wantsOutcome());
    if (waits) {
      members.forEach(member -> member.batch.markInDoubt());
    }
    return waits;
  }

  @Override
  public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
    if (!hasEnded) {
      members.forEach(member -> member.batch.onWait(phase, group, fromNanos, toNanos));
    }
  }

  @Override
  public long prepareTimeoutNanos() {
    return prepareTimeoutNanos;
  }

  @Override
  public int immediateRetries() {
    return members.getFirst().batch.immediateRetries();
  }

  @Override
  public boolean delaysResolve() {
    return delaysResolve;
  }

  @Override
  public void onAwaitingPrepares(Runnable stopWaiting) {
    for (Member member : members) {
      member.batch.onAwaitingPrepares(stopWaiting);
      member.batch.sharesCommit = prepareTimeoutNanos > 0;
    }
  }

  @Override
  public void onPrepareTimeout(int group) {
    policy.recordAbortBy(group);
  }

  @Override
  public void onStepSucceeded(int group, long tookNanos) {
    policy.recordStep(group, groups, tookNanos);
  }

  @Override
  public void onLocked(ByteString key) {
    members.forEach(member -> member.batch.onLocked(key));
  }

  @Override
  public boolean timesEachStep() {
    return true;
  }

  @Override
  public void onRetry() {
    if (!hasEnded) {
      members.forEach(member -> member.batch.onRetry());
    }
  }
}
