package dev.flotilla.server.backup;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.control.backup.CutCalls;
import dev.flotilla.proto.source.v1.CutsGrpc;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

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

  private final NodeChannels channels;

  GrpcCutCalls(Network network) {
    this.channels = new NodeChannels(network);
  }

  @Override
  public CompletableFuture<Optional<HoldReply>> hold(
      int node, String address, HoldRequest request) {
    return call(address, CutsGrpc.getHoldMethod(), request, HOLD_TIMEOUT);
  }

  @Override
  public CompletableFuture<Optional<ReleaseReply>> release(
      int node, String address, ReleaseRequest request) {
    return call(address, CutsGrpc.getReleaseMethod(), request, RELEASE_TIMEOUT);
  }

  private <Q, A> CompletableFuture<Optional<A>> call(
      String address, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    return channels
        .call(address, method, request, timeout)
        .handle((reply, _) -> Optional.ofNullable(reply));
  }

  void retainOnly(Collection<String> addresses) {
    channels.retainOnly(addresses);
  }

  @Override
  public void close() {
    channels.close();
  }
}
