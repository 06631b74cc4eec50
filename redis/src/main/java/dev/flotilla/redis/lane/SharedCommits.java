package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.Persistence;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.runtime.Patience;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Commits the batches that only overwrite strings, such as pipelines of SETs, together. Their lanes
 * share no key, and they check nothing. Each still pays for its locks, but not for five steps and a
 * session of its own.
 *
 * <p>A shared transaction waits for nothing. If anything is in its way, each batch tries again
 * alone.
 */
final class SharedCommits {
  private static final int MAX_OPS = 256;
  private static final int MAX_BYTES = 256 << 10;

  private record Member(LaneBatch batch, KvRequest.Txn request, Consumer<KvAnswer> next) {}

  private static final class Commit {
    final List<Member> members = new ArrayList<>();
    final List<Command> ops = new ArrayList<>();
    long bytes;
  }

  private record Impatient(BatchPersistence batches) implements Persistence {
    @Override
    public boolean mayRepeat(boolean inDoubt) {
      return inDoubt && batches.mayRepeat(true);
    }

    @Override
    public void waited(TimePart part, int group, long fromNanos, long toNanos) {
      batches.waited(part, group, fromNanos, toNanos);
    }
  }

  private final KvService router;
  private final Executor loop;

  /** By the groups that they write to, so that a group that is down holds up only its own. */
  private final Map<BitSet, Commit> open = new LinkedHashMap<>();

  SharedCommits(KvService router, Executor loop) {
    this.router = router;
    this.loop = loop;
  }

  /**
   * Whether it has taken the commit, which then leaves in the loop's next turn.
   *
   * @param next gets the answer that the request would have had alone, or a passing failure
   */
  boolean commit(LaneBatch batch, KvRequest.Txn request, Consumer<KvAnswer> next) {
    List<Command> ops = request.ops();
    if (ops.size() > MAX_OPS / 2
        || !ops.stream().allMatch(SharedCommits::overwritesString)
        || batch.jobs().stream().anyMatch(Job::awaitsOutcome)) {
      return false;
    }
    BitSet groups = new BitSet();
    ops.forEach(op -> groups.set(router.slots().groupOf(Slots.of(op.getPut().getKey()))));
    if (open.isEmpty()) {
      loop.execute(this::sendAll);
    }
    int bytes = request.bytes();
    Commit commit = open.get(groups);
    if (commit != null
        && (commit.ops.size() + ops.size() > MAX_OPS || commit.bytes + bytes > MAX_BYTES)) {
      send(commit);
      commit = null;
    }
    if (commit == null) {
      commit = new Commit();
      open.put(groups, commit);
    }
    commit.members.add(new Member(batch, request, next));
    commit.ops.addAll(ops);
    commit.bytes += bytes;
    return true;
  }

  /** Messages are no such writes: several batches append to one key, and must be its anchor. */
  private static boolean overwritesString(Command op) {
    Put put = op.getPut();
    return op.hasPut()
        && !put.hasCondition()
        && put.getType() == ValueType.VALUE_TYPE_STRING
        && RedisKeys.ALL_DATABASES.contains(put.getKey());
  }

  private void sendAll() {
    List<Commit> all = List.copyOf(open.values());
    open.clear();
    all.forEach(this::send);
  }

  private void send(Commit commit) {
    Member first = commit.members.getFirst();
    if (commit.members.size() == 1) {
      first.batch.await(router.execute(first.request, first.batch.callOptions()), first.next);
      return;
    }
    Persistence persistence =
        new Impatient(new BatchPersistence(commit.members.stream().map(Member::batch).toList()));
    CompletableFuture<KvAnswer> answer =
        router.execute(
            KvRequest.Txn.ordered(commit.ops, first.request.claim()),
            new CallOptions(Patience.nanos(router), null, persistence));
    for (Member member : commit.members) {
      member.batch.await(answer, shared -> member.next.accept(forMember(shared)));
    }
  }

  /** A write that has read nothing needs no results. */
  private static KvAnswer forMember(KvAnswer shared) {
    if (shared instanceof KvAnswer.Committed) {
      return new KvAnswer.Committed(shared.group(), shared.term(), List.of());
    }
    return shared.outcome().isUnknown()
        ? shared
        : KvAnswer.Failed.notApplied(
            shared.group(),
            shared.term(),
            KvAnswer.FailureCode.OVERLOADED,
            "the transaction that it shared was refused");
  }
}
