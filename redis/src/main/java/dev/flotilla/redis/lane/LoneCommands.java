package dev.flotilla.redis.lane;

import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.Patience;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Sends a GET or a SET that is alone in its batch as one plain request. Whatever goes wrong is left
 * to the batch.
 */
final class LoneCommands {
  private final LaneContext context;
  private List<LaneBatch> setters = new ArrayList<>();
  private List<KvRequest.Write> puts = new ArrayList<>();

  LoneCommands(LaneContext context) {
    this.context = context;
  }

  /** Whether it has taken the batch. A SET is not sent before {@link #sendWrites}. */
  boolean start(LaneBatch batch) {
    Job job = batch.jobs().getFirst();
    if (batch.jobs().size() > 1
        || job.watched != null
        || job.keys.size() != 1
        || job.keys.getFirst().size() > RedisKeys.MAX_KEY_BYTES) {
      return false;
    }
    Invocation command = job.commands.getFirst();
    PlainSet set = command.plainSet();
    if (set != null) {
      Put.Builder put =
          Put.newBuilder()
              .setKey(job.keys.getFirst())
              .setValue(set.value())
              .setTtlMillis(set.ttlMillis());
      context.recent.forget(job.keys.getFirst());
      setters.add(batch);
      puts.add(new KvRequest.Write(Command.newBuilder().setPut(put)));
      return true;
    }
    if (!command.spec().has(CommandFlag.PLAIN_GET)) {
      return false;
    }
    Get.Builder get =
        Get.newBuilder().setKey(job.keys.getFirst()).setMaxValueBytes(KvRequest.INLINE_BYTES);
    KvRequest.Read read =
        new KvRequest.Read(
            Query.newBuilder().setGet(get).build(), KvRequest.Consistency.LINEARIZABLE);
    batch.await(context.router.execute(read, batch.callOptions()), answer -> onRead(batch, answer));
    return true;
  }

  /** The SETs are independent, so the router may combine those of one group. */
  void sendWrites() {
    if (puts.isEmpty()) {
      return;
    }
    List<LaneBatch> batches = setters;
    List<KvRequest.Write> requests = puts;
    setters = new ArrayList<>();
    puts = new ArrayList<>();
    List<CompletableFuture<KvAnswer>> answers =
        context.router.executeAll(requests, new BatchPersistence(batches).within(Patience.NANOS));
    for (int i = 0; i < batches.size(); i++) {
      LaneBatch batch = batches.get(i);
      batch.await(answers.get(i), answer -> onWritten(batch, answer));
    }
  }

  private void onRead(LaneBatch batch, KvAnswer answer) {
    switch (answer) {
      case KvAnswer.Found found when found.complete() -> {
        context.events.lookedUp(1, 0);
        batch.answerAll(Reply.bulk(found.value()));
      }
      case KvAnswer.Absent _ -> {
        context.events.lookedUp(0, 1);
        batch.answerAll(Reply.NULL);
      }
      case Failed failed when failed.code().retryable() -> batch.onFailure(failed);
      default -> batch.start(); // a large value, or another type
    }
  }

  private static void onWritten(LaneBatch batch, KvAnswer answer) {
    if (answer instanceof Failed failed) {
      batch.onFailure(failed);
    } else {
      batch.answerAll(Reply.OK);
    }
  }
}
