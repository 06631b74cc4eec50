package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a setting of CONFIG SET that all balancers share in a key. Each refreshes it
 * once per second. Confined to the engine loop.
 */
public final class StoredSetting {
  private static final int MAX_BYTES = 64;

  /** The time for a change to reach all balancers. */
  private static final long PROPAGATION_NANOS = TimeUnit.MILLISECONDS.toNanos(1_200);

  private final KvService router;
  private final TaskLoop loop;
  private final ByteString key;
  private final Consumer<@Nullable String> listener;
  private boolean reading;

  /** Counts this balancer's changes, so that a read that started earlier cannot undo one. */
  private long changes;

  /** The listener gets each value that is read or written, or null if the setting is unset. */
  public StoredSetting(
      KvService router, TaskLoop loop, ByteString key, Consumer<@Nullable String> listener) {
    this.router = router;
    this.loop = loop;
    this.key = key;
    this.listener = listener;
  }

  public void refresh() {
    if (reading) {
      return;
    }
    reading = true;
    long changesBefore = changes;
    KvRequest read = KvRequest.Read.ofValue(key.toByteArray(), MAX_BYTES, Consistency.LINEARIZABLE);
    loop.whenDone(
        router.execute(read, CallOptions.DEFAULT),
        (answer, _) -> {
          reading = false;
          if (changes == changesBefore && answer instanceof KvAnswer.Found found) {
            listener.accept(found.value().toStringUtf8());
          } else if (changes == changesBefore && answer instanceof KvAnswer.Absent) {
            listener.accept(null);
          }
        });
  }

  /**
   * Stores a new value, and returns the write's response. A successful response is delayed until
   * the other balancers should have read the value.
   */
  public CompletableFuture<KvAnswer> change(String value) {
    CompletableFuture<KvAnswer> done = new CompletableFuture<>();
    Put.Builder put = Put.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
    loop.whenDone(
        router.execute(new KvRequest.Write(Command.newBuilder().setPut(put)), CallOptions.DEFAULT),
        (answer, failure) -> {
          if (failure != null) {
            done.completeExceptionally(failure);
          } else if (answer instanceof KvAnswer.Written) {
            changes++;
            listener.accept(value);
            loop.after(PROPAGATION_NANOS, () -> done.complete(answer));
          } else {
            done.complete(answer);
          }
        });
    return done;
  }
}
