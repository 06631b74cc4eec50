package dev.flotilla.control.cluster;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.net.Retransmissions;
import dev.flotilla.control.health.HeartbeatCalls;
import dev.flotilla.proto.health.v1.BalancerInfo;
import dev.flotilla.proto.health.v1.HeartbeatsGrpc;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.proto.health.v1.LinkHeartbeatReply;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends health-monitoring heartbeats over a dedicated gRPC connection to each node. The result of a
 * heartbeat indicates whether TCP had to retransmit, which reveals packet loss. Thread-safe.
 */
public final class GrpcHeartbeats implements HeartbeatCalls, AutoCloseable {
  private final Network network;
  private final @Nullable Supplier<BalancerInfo> self;

  // Guarded by this.
  private final Map<String, Connection> connections = new HashMap<>();
  private boolean closed;

  public GrpcHeartbeats(Network network) {
    this(network, null);
  }

  /** Creates a balancer's sender, whose heartbeats also describe that balancer. */
  public GrpcHeartbeats(Network network, @Nullable Supplier<BalancerInfo> self) {
    this.network = network;
    this.self = self;
  }

  @Override
  public synchronized CompletableFuture<Boolean> send(String address, LinkHeartbeat heartbeat) {
    if (closed) {
      return CompletableFuture.failedFuture(Status.CANCELLED.asException());
    }
    LinkHeartbeat.Builder complete = heartbeat.toBuilder();
    if (self != null) {
      complete.getBalancerBuilder().setInfo(self.get());
    }
    try {
      return connections.computeIfAbsent(address, Connection::new).send(complete.build());
    } catch (IllegalArgumentException notAnAddress) {
      return CompletableFuture.failedFuture(notAnAddress);
    }
  }

  @Override
  public synchronized void disconnect(String address) {
    Connection connection = connections.remove(address);
    if (connection != null) {
      connection.channel.shutdownNow();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    connections.values().forEach(connection -> connection.channel.shutdownNow());
    connections.clear();
  }

  private final class Connection implements StreamObserver<LinkHeartbeatReply> {
    final ManagedChannel channel;
    private final Retransmissions retransmissions = new Retransmissions();
    private final StreamObserver<LinkHeartbeat> heartbeats;
    private volatile CompletableFuture<Boolean> pendingReply = new CompletableFuture<>();
    private volatile boolean ended;

    Connection(String address) {
      channel =
          network
              .channelBuilder(NodeAddress.parse(address), network.nextLoop(), retransmissions)
              .build();
      heartbeats = HeartbeatsGrpc.newStub(channel).exchange(this);
    }

    CompletableFuture<Boolean> send(LinkHeartbeat heartbeat) {
      CompletableFuture<Boolean> next = new CompletableFuture<>();
      pendingReply = next;
      if (ended) {
        onCompleted();
      } else {
        heartbeats.onNext(heartbeat);
      }
      return next;
    }

    @Override
    public void onNext(LinkHeartbeatReply reply) {
      pendingReply.complete(retransmissions.countSinceLastCall() > 0);
    }

    @Override
    public void onError(Throwable failure) {
      onCompleted();
    }

    @Override
    public void onCompleted() {
      ended = true;
      pendingReply.completeExceptionally(Status.UNAVAILABLE.asException());
    }
  }
}
