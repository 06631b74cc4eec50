package dev.flotilla.client.connection;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.proto.admin.v1.RecordDeletionReply;
import java.time.Duration;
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
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final long CLOSE_SECONDS = 1;

  private final NodeChannels channels;
  private final Supplier<List<String>> addresses;
  private volatile CompletableFuture<Void> lastReport = CompletableFuture.allOf();

  /** {@code addresses} supplies the nodes' current gRPC addresses. */
  public DeletionReporter(Network network, Supplier<List<String>> addresses) {
    this.channels = new NodeChannels(network);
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
    return channels.call(address, AdminGrpc.getRecordDeletionMethod(), deletion, TIMEOUT);
  }

  /** Waits briefly for the last report, because a program may exit right after its deletion. */
  @Override
  public void close() {
    lastReport.copy().completeOnTimeout(null, CLOSE_SECONDS, TimeUnit.SECONDS).join();
    channels.close();
  }
}
