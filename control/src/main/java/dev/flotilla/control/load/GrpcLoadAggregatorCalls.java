package dev.flotilla.control.load;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeChannels;
import dev.flotilla.proto.load.v1.LoadBoardsGrpc;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/**
 * A gRPC client of the nodes' load aggregators, which sum the load statistics of all balancers. The
 * service's name on the wire is {@code LoadBoards}. Thread-safe.
 */
public final class GrpcLoadAggregatorCalls implements LoadAggregatorCalls, AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final NodeChannels channels;

  public GrpcLoadAggregatorCalls(Network network) {
    this.channels = new NodeChannels(network);
  }

  @Override
  public CompletableFuture<LoadPostReply> post(String address, LoadPost post) {
    return channels.call(address, LoadBoardsGrpc.getPostMethod(), post, TIMEOUT);
  }

  @Override
  public CompletableFuture<LoadOfBalancers> read(String address, LoadQuery query) {
    return channels.call(address, LoadBoardsGrpc.getReadMethod(), query, TIMEOUT);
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
