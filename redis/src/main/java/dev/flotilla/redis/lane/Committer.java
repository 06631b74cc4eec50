package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.slot.KeyHash;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends the commits of all batches, and chooses their form on the wire. Whatever the form, a batch
 * gets the answer that its own transaction would have had.
 *
 * <p>Two kinds of commit are combined with others that arrive at about the same time (group
 * commit): writes of a single key, which need no transaction, and blind writes of strings, such as
 * pipelines of SETs, which share one.
 */
final class Committer {
  private static final int MAX_SHARED_OPS = 256;
  private static final int MAX_SHARED_BYTES = 256 << 10;
  private static final long HOT_KEY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int RECENT_KEYS = 1 << 12;

  /** The commits that travel together, and the retry policy of their request. */
  private static final class Combined implements Persistence {
    final List<LaneBatch> batches = new ArrayList<>();
    final List<Command> ops = new ArrayList<>();
    final CompletableFuture<List<CompletableFuture<KvAnswer>>> sent = new CompletableFuture<>();
    long bytes;

    /** A shared transaction waits for nothing, because each batch can retry alone. */
    boolean failsFast;

    @Override
    public boolean mayRepeat(boolean inDoubt) {
      long willing = batches.stream().filter(batch -> batch.mayRepeat(inDoubt)).count();
      return inDoubt ? willing > 0 : !failsFast && willing == batches.size();
    }

    @Override
    public void waited(TimePart part, int group, long fromNanos, long toNanos) {
      batches.forEach(batch -> batch.waited(part, group, fromNanos, toNanos));
    }

    @Override
    public void beganAgain() {
      batches.forEach(LaneBatch::beganAgain);
    }
  }

  private final LaneContext context;
  private final long[] recentHashes = new long[RECENT_KEYS];
  private final long[] recentNanos = new long[RECENT_KEYS];
  private Combined singleKeyWrites = new Combined();

  /** Keyed by the groups written to, so a group that is down delays only its own writers. */
  private final Map<BitSet, Combined> transactions = new LinkedHashMap<>();

  Committer(LaneContext context) {
    this.context = context;
  }

  CompletableFuture<KvAnswer> commit(LaneBatch batch, CommitPlan plan, boolean isFirstRun) {
    // Only a transaction of its own releases a batch's reservations, or waits for its outcome.
    if (!batch.reservesKeys() && !batch.anyJob(Job::awaitsOutcome)) {
      Command write = plan.asSingleKeyWrite();
      if (write != null && !mayBeReserved(CommandOperation.of(write).key(write))) {
        return addSingleKeyWrite(batch, write);
      }
      if (isFirstRun && plan.ops().size() <= MAX_SHARED_OPS / 2 && plan.onlyOverwritesStrings()) {
        return addToTransaction(batch, plan);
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

  private CompletableFuture<KvAnswer> addSingleKeyWrite(LaneBatch batch, Command write) {
    int index = singleKeyWrites.ops.size();
    if (index == 0) {
      context.environment.loop().afterPendingInput(this::sendSingleKeyWrites);
    }
    singleKeyWrites.batches.add(batch);
    singleKeyWrites.ops.add(write);
    return singleKeyWrites.sent.thenCompose(all -> all.get(index)).thenApply(Committer::ofWrite);
  }

  private void sendSingleKeyWrites() {
    Combined combined = singleKeyWrites;
    singleKeyWrites = new Combined();
    List<KvRequest.Write> writes = combined.ops.stream().map(KvRequest.Write::new).toList();
    combined.sent.complete(context.router.executeAll(writes, context.call(combined)));
  }

  private static KvAnswer ofWrite(KvAnswer answer) {
    return switch (answer) {
      case KvAnswer.Written written ->
          new KvAnswer.Committed(written.group(), written.term(), List.of(written.result()));
      case KvAnswer.ConditionFailed failed ->
          new KvAnswer.OpFailed(failed.group(), failed.term(), 0, failed);
      default -> answer;
    };
  }

  private CompletableFuture<KvAnswer> addToTransaction(LaneBatch batch, CommitPlan plan) {
    BitSet groups = new BitSet();
    plan.ops().forEach(op -> groups.set(context.groupOf(op.getPut().getKey())));
    Combined shared = transactionWithRoom(groups, plan);
    int from = shared.ops.size();
    shared.batches.add(batch);
    shared.ops.addAll(plan.ops());
    shared.bytes += plan.bytes();
    return shared
        .sent
        .thenCompose(List::getFirst)
        .thenApply(answer -> shared.failsFast ? partOf(answer, from, plan.ops().size()) : answer);
  }

  private Combined transactionWithRoom(BitSet groups, CommitPlan plan) {
    Combined open = transactions.get(groups);
    if (open != null
        && open.ops.size() + plan.ops().size() <= MAX_SHARED_OPS
        && open.bytes + plan.bytes() <= MAX_SHARED_BYTES) {
      return open;
    }
    Combined next = new Combined();
    transactions.put(groups, next);
    context.environment.loop().afterPendingInput(() -> sendTransaction(groups, next));
    return next;
  }

  private void sendTransaction(BitSet groups, Combined shared) {
    transactions.remove(groups, shared);
    shared.failsFast = shared.batches.size() > 1;
    KvRequest request =
        KvRequest.Txn.ordered(shared.ops, shared.batches.getFirst().reservations.owner);
    shared.sent.complete(List.of(context.router.execute(request, context.call(shared))));
  }

  /** One batch's share of the answer. A refusal may be another's fault, so it is transient. */
  private static KvAnswer partOf(KvAnswer shared, int from, int count) {
    if (shared instanceof KvAnswer.Committed committed) {
      List<CommandResult> all = committed.results();
      return new KvAnswer.Committed(
          shared.group(), shared.term(), all.isEmpty() ? all : all.subList(from, from + count));
    }
    String reason = "the transaction that it shared was refused";
    return shared.outcome().isUnknown()
        ? shared
        : Failed.notApplied(shared.group(), shared.term(), FailureCode.OVERLOADED, reason);
  }
}
