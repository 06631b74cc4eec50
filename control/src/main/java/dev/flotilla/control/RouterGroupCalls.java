package dev.flotilla.control;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the control plane's commands and queries to Raft groups through a router, which finds each
 * group's leader. The router's connections must use the nodes' gRPC service {@code Control}, which
 * accepts internal commands that clients may not send.
 */
public final class RouterGroupCalls implements GroupCalls {
  private final Router router;

  public RouterGroupCalls(Router router) {
    this.router = router;
  }

  @Override
  public CompletableFuture<ByteString> command(int group, ByteString command, long timeoutNanos) {
    return send(new RawRequest.Command(group, command), timeoutNanos);
  }

  @Override
  public CompletableFuture<ByteString> query(int group, ByteString query, long timeoutNanos) {
    return send(
        new RawRequest.Query(group, query, Consistency.LINEARIZABLE, /* large= */ true),
        timeoutNanos);
  }

  /** Returns the round-trip time to the farthest node, or 0 within one data centre. */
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
