package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.TimePart;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineEnvironment;
import dev.flotilla.redis.runtime.Patience;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.Waiters;
import dev.flotilla.slot.KeyHash;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends the writes of batches that change only one key as plain writes, which the router combines
 * for each group. That costs far less than a transaction for each.
 */
final class LoneWrites {
  private record Pending(LaneBatch batch, KvRequest.Write write, Consumer<KvAnswer> next) {}

  /** A key that is written again within this time travels in a transaction. */
  private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int RECENT_KEYS = 1 << 12;

  /** For the hashes of the keys that were last committed: each one, and when. */
  private final long[] recent = new long[2 * RECENT_KEYS];

  private final KvService router;
  private final RollCalls cache;
  private final Waiters waiters;
  private final EngineEnvironment environment;
  private List<Pending> pending = new ArrayList<>();

  LoneWrites(KvService router, RollCalls cache, Waiters waiters, EngineEnvironment environment) {
    this.waiters = waiters;
    this.router = router;
    this.cache = cache;
    this.environment = environment;
  }

  /** Whether it has taken the batch, which is then one SET. Whatever goes wrong is left to that. */
  boolean set(LaneBatch batch) {
    Job job = batch.jobs().getFirst();
    PlainSet set =
        batch.jobs().size() == 1 && job.watched == null ? job.commands.getFirst().plainSet() : null;
    if (set == null
        || batch.keepsTrace(job)
        || job.keys.size() != 1
        || job.keys.getFirst().size() > RedisKeys.MAX_KEY_BYTES) {
      return false;
    }
    Put.Builder put =
        Put.newBuilder()
            .setKey(job.keys.getFirst())
            .setValue(set.value())
            .setTtlMillis(set.ttlMillis());
    cache.forget(job.keys.getFirst());
    KvRequest.Write write = new KvRequest.Write(Command.newBuilder().setPut(put));
    batch.timer.enter(TimePart.COMMITTING, environment.nanoTime());
    add(
        batch,
        write,
        answer -> {
          if (answer instanceof KvAnswer.Failed failed) {
            batch.onFailure(failed);
          } else {
            waiters.changed(write.key(), KeyType.STRING);
            batch.answerAll(Reply.OK);
          }
        });
    return true;
  }

  /**
   * Whether it has taken the commit. A plain write gives way to no claim, and its request cannot
   * wait long for its outcome.
   *
   * @param next gets the answer that the transaction would have had
   */
  boolean commit(LaneBatch batch, CommitPlan plan, Consumer<KvAnswer> next) {
    Command op = batch.jobs().stream().anyMatch(Job::awaitsOutcome) ? null : plan.asWrite();
    KvRequest.Write write = op == null ? null : new KvRequest.Write(op);
    if (write == null || isBusy(write.key()) || !cache.isUnclaimed(write.key())) {
      return false;
    }
    add(batch, write, answer -> next.accept(ofTransaction(answer)));
    return true;
  }

  /**
   * Claims become known only with the next roll call, and a busy key's rivals cannot wait for that.
   */
  private boolean isBusy(ByteString key) {
    long hash = KeyHash.of(key);
    int at = 2 * (int) (hash & (RECENT_KEYS - 1));
    long now = environment.nanoTime();
    boolean isBusy = recent[at] == hash && now - recent[at + 1] < BUSY_NANOS;
    recent[at] = hash;
    recent[at + 1] = now;
    return isBusy;
  }

  private static KvAnswer ofTransaction(KvAnswer answer) {
    return switch (answer) {
      case KvAnswer.Written written ->
          new KvAnswer.Committed(written.group(), written.term(), List.of(written.result()));
      case KvAnswer.ConditionFailed failed ->
          new KvAnswer.OpFailed(failed.group(), failed.term(), 0, failed);
      default -> answer;
    };
  }

  private void add(LaneBatch batch, KvRequest.Write write, Consumer<KvAnswer> next) {
    if (pending.isEmpty()) {
      environment.loop().execute(this::send);
    }
    pending.add(new Pending(batch, write, next));
  }

  /** It happens by itself in the loop's next turn. */
  void send() {
    if (pending.isEmpty()) {
      return;
    }
    List<Pending> sent = pending;
    pending = new ArrayList<>();
    List<LaneBatch> batches = new ArrayList<>(sent.size());
    List<KvRequest.Write> writes = new ArrayList<>(sent.size());
    for (Pending each : sent) {
      batches.add(each.batch);
      writes.add(each.write);
    }
    List<CompletableFuture<KvAnswer>> answers =
        router.executeAll(writes, new BatchPersistence(batches).within(Patience.nanos(router)));
    for (int i = 0; i < sent.size(); i++) {
      sent.get(i).batch.await(answers.get(i), sent.get(i).next);
    }
  }
}
