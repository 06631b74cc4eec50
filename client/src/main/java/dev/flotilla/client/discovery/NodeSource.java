package dev.flotilla.client.discovery;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.flotilla.client.connection.TlsFailures;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.proto.client.v1.ClientGrpc;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.client.v1.LayoutRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Fetches the cluster's layout from a node over gRPC. {@code tls} says whether {@code network} is
 * configured with a client certificate.
 */
record NodeSource(NodeAddress address, Network network, boolean tls) implements LayoutSource {

  @Override
  public CompletableFuture<ClusterLayout> fetch(Duration timeout) {
    return call(channel(), timeout)
        .exceptionallyCompose(failure ->
            explain(Status.fromThrowable(failure), timeout)
                .thenCompose(CompletableFuture::failedFuture));
  }

  /** A new channel per query avoids gRPC's back-off after a failed connection. */
  private NettyChannelBuilder channel() {
    return network.channelBuilder(address, network.nextLoop());
  }

  private static CompletableFuture<ClusterLayout> call(
      NettyChannelBuilder builder, Duration timeout) {
    ManagedChannel channel = builder.build();
    CompletableFuture<ClusterLayout> answer =
        NodeChannels.call(
            channel, ClientGrpc.getLayoutMethod(), LayoutRequest.getDefaultInstance(), timeout);
    var unused = answer.whenComplete((layout, failure) -> channel.shutdownNow());
    return answer;
  }

  private CompletableFuture<DiscoveryException> explain(Status status, Duration timeout) {
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED
        ? completedFuture(DiscoveryException.timedOut())
        : reason(status, timeout).thenApply(DiscoveryException::new);
  }

  private CompletableFuture<String> reason(Status status, Duration timeout) {
    return switch (status.getCode()) {

      // INTERNAL means that the response was not HTTP/2.
      case UNAVAILABLE, INTERNAL, UNKNOWN -> diagnoseConnection(status, timeout);
      case UNIMPLEMENTED -> completedFuture("this is not a Flotilla node of this version");
      default -> completedFuture(String.valueOf(status.getDescription()));
    };
  }

  private CompletableFuture<String> diagnoseConnection(Status status, Duration timeout) {
    if (network.nextLoop().isShuttingDown()) {
      return completedFuture("this client was closed");
    }
    if (DiscoveryException.isRefusedConnection(status.getCause())) {
      return completedFuture("nothing listens there");
    }
    if (tls) {
      return completedFuture(
          TlsFailures.describe(status.getCause())
              .orElse(
                  "it closed the connection: it refuses this client's certificate, or does not"
                      + " speak TLS"));
    }
    // A TLS port closes a plaintext connection without an error message. A TLS handshake
    // distinguishes such a port from the port of another program.
    return call(channel().useTransportSecurity(), timeout)
        .handle((ignored, failure) ->
            failure == null
                    || (TlsFailures.describe(failure).isPresent()
                        && !TlsFailures.isPlainTextPeer(failure))
                ? "it requires TLS; connect with a client certificate"
                : "this is not a Flotilla node");
  }

  @Override
  public String toString() {
    return address.toString();
  }
}
