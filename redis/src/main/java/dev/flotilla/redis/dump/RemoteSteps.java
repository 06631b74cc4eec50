package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.NotReadYet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * Atomically runs a step (a function on a {@link KeyView}) on one collection in the cluster,
 * without a Redis connection. The step may run several times, because pages are fetched on demand
 * and its write is optimistic. All failures, including a step's {@link CommandError}, are thrown as
 * {@link DumpException}.
 */
public final class RemoteSteps {
  private static final int MAX_ATTEMPTS = 10;

  private RemoteSteps() {}

  /** Runs the step, commits its changes, if any, and returns the result of its final run. */
  public static <T> T run(
      Function<KvRequest, KvAnswer> cluster,
      RandomGenerator random,
      ByteString key,
      Function<KeyView, T> step) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      CommandResult read = RemoteKey.resultOf(cluster.apply(CollectionReader.request(key)));
      Item item = RemoteKey.itemOf(read);
      // The view buffers the step's changes as one Put, whose value stays empty without a write.
      RemoteKey view = new RemoteKey(cluster, key, item, random);
      Optional<T> result = view.run(() -> attempt(step, view));
      if (view.pendingWrite().getValue().isEmpty()) {
        return result.orElseThrow();
      }
      Put.Builder put =
          view.pendingWrite()
              .setCondition(
                  item == null ? Conditions.ABSENT : Conditions.revisionIs(read.getRevision()));
      KvAnswer answer =
          cluster.apply(new KvRequest.Txn(List.of(Command.newBuilder().setPut(put).build())));
      if (answer instanceof KvAnswer.Committed) {
        return result.orElseThrow();
      }
      if (!(DumpException.cause(answer) instanceof KvAnswer.ConditionFailed)) {
        throw new DumpException(answer);
      }
    }
    throw new DumpException("it changes too often");
  }

  private static <T> Optional<T> attempt(Function<KeyView, T> step, KeyView view) {
    try {
      return Optional.of(step.apply(view));
    } catch (NotReadYet missingPage) {
      return Optional.empty();
    } catch (CommandError | LimitExceeded e) {
      throw new DumpException(Reply.error(String.valueOf(e.getMessage())).explanation());
    }
  }
}
