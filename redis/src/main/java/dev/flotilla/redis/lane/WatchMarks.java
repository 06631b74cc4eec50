package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.MarkAbsent;
import dev.flotilla.redis.job.WatchedVersion;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.LoopFutures;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Marks the absent keys of a WATCH in their groups. Without a mark, any write in a key's slot makes
 * the EXEC fail, so a loop under a busy hash tag would never end. That is still correct, so a mark
 * that cannot be stored does not fail the WATCH.
 */
public final class WatchMarks {
  private static final int MAX_KEYS_IN_FLIGHT = 1_024;

  private final KvService router;
  private final Executor loop;

  public WatchMarks(KvService router, Executor loop) {
    this.router = router;
    this.loop = loop;
  }

  /** Marks the keys, updates their versions, and then runs {@code done} on the loop. */
  public void mark(List<ByteString> keys, Map<ByteString, Long> versions, Runnable done) {
    if (keys.isEmpty()) {
      done.run();
      return;
    }
    List<ByteString> first = keys.subList(0, Math.min(keys.size(), MAX_KEYS_IN_FLIGHT));
    CallOptions options = ClusterTimeouts.callOptions(router);
    List<CompletableFuture<KvAnswer>> answers =
        first.stream()
            .map(key -> router.executeCombined(request(key), options, loop::execute))
            .toList();
    LoopFutures.thenAccept(
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new)).thenApply(_ -> true),
        loop,
        _ -> {
          boolean hasFailed = false;
          for (int i = 0; i < first.size(); i++) {
            if (answers.get(i).resultNow() instanceof KvAnswer.Written mark) {
              versions.put(
                  first.get(i),
                  mark.existed() ? mark.revision() : WatchedVersion.ofAbsentKey(mark.revision()));
            } else {
              hasFailed = true;
            }
          }
          mark(hasFailed ? List.of() : keys.subList(first.size(), keys.size()), versions, done);
        });
  }

  private static KvRequest.Write request(ByteString key) {
    return new KvRequest.Write(
        Command.newBuilder().setMarkAbsent(MarkAbsent.newBuilder().setKey(key)));
  }
}
