package dev.flotilla.client.discovery;

import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.LayoutRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Reads the layout from a node over gRPC.
 *
 * @param address of its gRPC server
 */
record NodeSource(NodeAddress address, Network network) implements LayoutSource {

  @Override
  public CompletableFuture<ClusterLayout> ask(Duration timeout) {
    // A new channel for each query avoids gRPC's back-off after a failed connection.
    ManagedChannel channel = network.channelBuilder(address, network.nextLoop()).build();
    CompletableFuture<ClusterLayout> answer = new CompletableFuture<>();
    ClientGrpc.newStub(channel)
        .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .layout(
            LayoutRequest.getDefaultInstance(),
            new StreamObserver<>() {
              @Override
              public void onNext(ClusterLayout layout) {
                answer.complete(layout);
              }

              @Override
              public void onError(Throwable failure) {
                answer.completeExceptionally(
                    new DiscoveryException(reason(Status.fromThrowable(failure))));
              }

              @Override
              public void onCompleted() {
                answer.completeExceptionally(new DiscoveryException("an empty answer"));
              }
            });
    answer.whenComplete((layout, failure) -> channel.shutdownNow());
    return answer;
  }

  private static String reason(Status status) {
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> "no answer in time";
      // INTERNAL: the response was not HTTP/2.
      case UNAVAILABLE, INTERNAL ->
          DiscoveryException.isRefusedConnection(status.getCause())
              ? "nothing listens there"
              : "this is not a Flotilla node";
      case UNIMPLEMENTED -> "this is not a Flotilla node of this version";
      default -> String.valueOf(status.getDescription());
    };
  }

  @Override
  public String toString() {
    return address.toString();
  }
}
