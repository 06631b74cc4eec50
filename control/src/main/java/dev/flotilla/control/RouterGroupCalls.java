package dev.flotilla.control;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.common.task.BackgroundKind;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link GroupCalls} with a router, whose connections must use the nodes' gRPC service
 * {@code Control}. That service accepts internal commands that clients may not send.
 */
public final class RouterGroupCalls implements GroupCalls {
  private final Router router;

  public RouterGroupCalls(Router router) {
    this.router = router;
  }

  @Override
  public CompletableFuture<ByteString> command(
      int group, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
    return send(new RawRequest.Command(group, command, background), timeoutNanos);
  }

  @Override
  public CompletableFuture<ByteString> query(
      int group, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
    return send(
        new RawRequest.Query(group, query, Consistency.LINEARIZABLE, /* large= */ true, background),
        timeoutNanos);
  }

  @Override
  public long wanRttNanos() {
    return router.wanRttNanos();
  }

  private CompletableFuture<ByteString> send(RawRequest request, long timeoutNanos) {
    return router
        .execute(request, new CallOptions(timeoutNanos, null))
        .thenApply(answer ->
            switch (answer) {
              case RawAnswer.Answered answered -> answered.result();
              case KvAnswer.Failed failed -> throw new IllegalStateException(failed.message());
            });
  }
}
