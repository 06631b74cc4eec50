package dev.flotilla.common.net;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Calls nodes over gRPC, with one channel for each address, created on first use. Calls through
 * different instances do not queue behind each other. Thread-safe.
 */
public final class NodeChannels implements AutoCloseable {
  private final Network network;

  // Guarded by this.
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private boolean closed;

  public NodeChannels(Network network) {
    this.network = network;
  }

  /** Makes a unary call. The future fails with the call's {@link Status}. */
  public <Q, A> CompletableFuture<A> call(
      String address, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    try {
      return call(channelTo(address), method, request, timeout);
    } catch (StatusRuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Makes a unary call on a channel of the caller's. */
  public static <Q, A> CompletableFuture<A> call(
      Channel channel, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    CompletableFuture<A> response = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(
        channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(timeout)),
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(A message) {
            response.complete(message);
          }

          @Override
          public void onError(Throwable failure) {
            response.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            if (!response.isDone()) {
              onError(Status.UNKNOWN.withDescription("an empty answer").asRuntimeException());
            }
          }
        });
    return response;
  }

  /**
   * Returns the channel to an address. A failed one reconnects at once, without gRPC's backoff.
   *
   * @throws StatusRuntimeException if the address is invalid, or this is closed
   */
  public ManagedChannel channelTo(String address) {
    ManagedChannel channel = getOrCreate(address);
    channel.resetConnectBackoff();
    return channel;
  }

  private synchronized ManagedChannel getOrCreate(String address) {
    if (closed) {
      throw Status.FAILED_PRECONDITION
          .withDescription("the connection is closed")
          .asRuntimeException();
    }
    try {
      return channels.computeIfAbsent(
          address,
          unused -> network.channelBuilder(NodeAddress.parse(address), network.nextLoop()).build());
    } catch (IllegalArgumentException e) {
      throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
  }

  public synchronized void retainOnly(Collection<String> addresses) {
    Map<String, ManagedChannel> unwanted = new HashMap<>(channels);
    addresses.forEach(unwanted::remove);
    channels.keySet().removeAll(unwanted.keySet());
    unwanted.values().forEach(ManagedChannel::shutdown);
  }

  @Override
  public synchronized void close() {
    closed = true;
    channels.values().forEach(ManagedChannel::shutdownNow);
    channels.clear();
  }
}
