package dev.flotilla.client.connection;

import dev.flotilla.net.ChannelCache;
import dev.flotilla.net.Network;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.proto.admin.v1.RecordDeletionReply;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends the audit record of a mass deletion, such as a delete by prefix, to all nodes. The record
 * then outlives its sender, and every balancer finds it in the event logs that the nodes keep for
 * operators. A node that is down does not get the record. Thread-safe.
 */
public final class DeletionReporter implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 5;
  private static final long CLOSE_SECONDS = 1;

  private final ChannelCache channels;
  private final Supplier<List<String>> addresses;
  private volatile CompletableFuture<Void> lastReport = CompletableFuture.allOf();

  /** {@code addresses} supplies the nodes' current gRPC addresses. */
  public DeletionReporter(Network network, Supplier<List<String>> addresses) {
    this.channels = new ChannelCache(network);
    this.addresses = addresses;
  }

  /** Completes normally as soon as one node has the record, or all calls have failed. */
  public CompletableFuture<Void> report(MassDeletion deletion) {
    List<String> nodes = addresses.get();
    channels.retainOnly(nodes);
    CompletableFuture<Void> recorded = new CompletableFuture<>();
    lastReport =
        CompletableFuture.allOf(
                nodes.stream()
                    .map(node -> send(node, deletion).thenRun(() -> recorded.complete(null)))
                    .toArray(CompletableFuture<?>[]::new))
            .exceptionally(failure -> null)
            .thenRun(() -> recorded.complete(null));
    return recorded;
  }

  private CompletableFuture<RecordDeletionReply> send(String address, MassDeletion deletion) {
    CompletableFuture<RecordDeletionReply> reply = new CompletableFuture<>();
    try {
      AdminGrpc.newStub(channels.channelTo(address))
          .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .recordDeletion(
              deletion,
              new StreamObserver<>() {
                @Override
                public void onNext(RecordDeletionReply message) {
                  reply.complete(message);
                }

                @Override
                public void onError(Throwable failure) {
                  reply.completeExceptionally(failure);
                }

                @Override
                public void onCompleted() {
                  reply.complete(RecordDeletionReply.getDefaultInstance());
                }
              });
    } catch (StatusException e) {
      reply.completeExceptionally(e);
    }
    return reply;
  }

  /** Waits briefly for the last report, because a program may exit right after its deletion. */
  @Override
  public void close() {
    lastReport.copy().completeOnTimeout(null, CLOSE_SECONDS, TimeUnit.SECONDS).join();
    channels.close();
  }
}
