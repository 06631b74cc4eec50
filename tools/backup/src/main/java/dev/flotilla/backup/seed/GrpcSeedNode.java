package dev.flotilla.backup.seed;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.restore.v1.ListSeedsRequest;
import dev.flotilla.proto.restore.v1.RestoreGrpc;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.proto.restore.v1.SeedList;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A gRPC client that sends seeds to one node. Connects on first use. */
public final class GrpcSeedNode implements SeedNode, AutoCloseable {
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(2);

  /** To seal an upload, the node reads and syncs the whole state. */
  private static final Duration SEAL_TIMEOUT = Duration.ofHours(1);

  private final String name;
  private final String address;
  private final NodeChannels channels;

  public GrpcSeedNode(String name, String address, Network network) {
    this.name = name;
    this.address = address;
    this.channels = new NodeChannels(network);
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
    return channels.call(address, method, request, timeout);
  }

  @Override
  public void close() {
    channels.close();
  }
}
