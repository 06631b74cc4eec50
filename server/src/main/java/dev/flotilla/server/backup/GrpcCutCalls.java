package dev.flotilla.server.backup;

import dev.flotilla.control.backup.CutCalls;
import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
import dev.flotilla.proto.source.v1.CutsGrpc;
import dev.flotilla.proto.source.v1.CutsGrpc.CutsStub;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * The gRPC client of {@link CutsService}. Dedicated connections keep its calls from queuing behind
 * other traffic.
 */
final class GrpcCutCalls implements CutCalls, AutoCloseable {
  private static final Duration HOLD_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The timeout of a release call, which leaves time for each leader on the node to confirm with a
   * quorum that it still leads, and that the position it reported is committed.
   */
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(4);

  private final Network network;

  // Guarded by this.
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private boolean closed;

  GrpcCutCalls(Network network) {
    this.network = network;
  }

  @Override
  public CompletableFuture<Optional<HoldReply>> hold(
      int node, String address, HoldRequest request) {
    return call(address, HOLD_TIMEOUT, (stub, reply) -> stub.hold(request, reply));
  }

  @Override
  public CompletableFuture<Optional<ReleaseReply>> release(
      int node, String address, ReleaseRequest request) {
    return call(address, RELEASE_TIMEOUT, (stub, reply) -> stub.release(request, reply));
  }

  private <T> CompletableFuture<Optional<T>> call(
      String address, Duration timeout, BiConsumer<CutsStub, StreamObserver<T>> method) {
    Optional<ManagedChannel> channel = channel(address);
    if (channel.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    CompletableFuture<Optional<T>> response = new CompletableFuture<>();
    // Reconnect immediately instead of after gRPC's exponential backoff.
    channel.get().resetConnectBackoff();
    method.accept(
        CutsGrpc.newStub(channel.get()).withDeadlineAfter(timeout),
        new StreamObserver<>() {
          @Override
          public void onNext(T value) {
            response.complete(Optional.of(value));
          }

          @Override
          public void onError(Throwable failure) {
            onCompleted();
          }

          @Override
          public void onCompleted() {
            response.complete(Optional.empty());
          }
        });
    return response;
  }

  private synchronized Optional<ManagedChannel> channel(String address) {
    if (closed || address.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        channels.computeIfAbsent(
            address,
            _ -> network.channelBuilder(NodeAddress.parse(address), network.nextLoop()).build()));
  }

  synchronized void retainOnly(Collection<String> addresses) {
    for (String address : List.copyOf(channels.keySet())) {
      if (!addresses.contains(address)) {
        Optional.ofNullable(channels.remove(address)).ifPresent(ManagedChannel::shutdownNow);
      }
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    retainOnly(List.of());
  }
}
