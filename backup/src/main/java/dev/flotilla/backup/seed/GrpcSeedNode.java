package dev.flotilla.backup.seed;

import dev.flotilla.net.Network;
import dev.flotilla.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.restore.v1.ListSeedsRequest;
import dev.flotilla.proto.restore.v1.RestoreGrpc;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A gRPC client that sends seeds to one node. Connects on first use. */
public final class GrpcSeedNode implements SeedNode, AutoCloseable {
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(2);

  /** To seal an upload, the node reads and syncs the whole state. */
  private static final Duration SEAL_TIMEOUT = Duration.ofHours(1);

  private final String name;
  private final ManagedChannel channel;

  public GrpcSeedNode(String name, String address, Network network) {
    this.name = name;
    this.channel = network.channelBuilder(NodeAddress.parse(address), network.nextLoop()).build();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public CompletableFuture<NodeStatus> status() {
    return call(AdminGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), CALL_TIMEOUT);
  }

  @Override
  public CompletableFuture<SeedList> list() {
    return call(
        RestoreGrpc.getListSeedsMethod(), ListSeedsRequest.getDefaultInstance(), CALL_TIMEOUT);
  }

  @Override
  public CompletableFuture<?> beginUpload(Seed seed) {
    return call(RestoreGrpc.getBeginMethod(), seed, CALL_TIMEOUT);
  }

  @Override
  public CompletableFuture<?> write(SeedChunk chunk) {
    return call(RestoreGrpc.getWriteMethod(), chunk, CALL_TIMEOUT);
  }

  @Override
  public CompletableFuture<?> completeUpload(SeedId seed) {
    return call(RestoreGrpc.getSealMethod(), seed, SEAL_TIMEOUT);
  }

  @Override
  public CompletableFuture<?> bootstrap(SeedId seed) {
    // "Found" is the wire name for bootstrapping a replica.
    return call(RestoreGrpc.getFoundMethod(), seed, CALL_TIMEOUT);
  }

  @Override
  public CompletableFuture<?> discard(SeedId seed) {
    return call(RestoreGrpc.getDiscardMethod(), seed, CALL_TIMEOUT);
  }

  private <Q, A> CompletableFuture<A> call(
      MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    CompletableFuture<A> response = new CompletableFuture<>();
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(timeout.toSeconds(), TimeUnit.SECONDS);
    ClientCalls.asyncUnaryCall(
        channel.newCall(method, options),
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(A value) {
            response.complete(value);
          }

          @Override
          public void onError(Throwable failure) {
            response.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {}
        });
    return response;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
