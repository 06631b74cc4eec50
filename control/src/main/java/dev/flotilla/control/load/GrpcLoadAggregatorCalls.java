package dev.flotilla.control.load;

import dev.flotilla.net.ChannelCache;
import dev.flotilla.net.Network;
import dev.flotilla.proto.load.v1.LoadBoardsGrpc;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * A gRPC client of the nodes' load aggregators, which sum the load statistics of all balancers. The
 * service's name on the wire is {@code LoadBoards}. Thread-safe.
 */
public final class GrpcLoadAggregatorCalls implements LoadAggregatorCalls, AutoCloseable {
  private static final long TIMEOUT_MILLIS = 2_000;

  private final ChannelCache channels;

  public GrpcLoadAggregatorCalls(Network network) {
    this.channels = new ChannelCache(network);
  }

  @Override
  public CompletableFuture<LoadPostReply> post(String address, LoadPost post) {
    return call(address, (stub, response) -> stub.post(post, response));
  }

  @Override
  public CompletableFuture<LoadOfBalancers> read(String address, LoadQuery query) {
    return call(address, (stub, response) -> stub.read(query, response));
  }

  private <A> CompletableFuture<A> call(
      String address, BiConsumer<LoadBoardsGrpc.LoadBoardsStub, StreamObserver<A>> method) {
    CompletableFuture<A> response = new CompletableFuture<>();
    try {
      method.accept(
          LoadBoardsGrpc.newStub(channels.channelTo(address))
              .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS),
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
              // Nothing to do: if a unary call ends without a response, gRPC calls onError.
            }
          });
    } catch (StatusException e) {
      response.completeExceptionally(e);
    }
    return response;
  }

  @Override
  public void retainOnly(Collection<String> addresses) {
    channels.retainOnly(addresses);
  }

  @Override
  public void close() {
    channels.close();
  }
}
