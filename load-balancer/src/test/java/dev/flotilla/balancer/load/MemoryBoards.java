package dev.flotilla.balancer.load;

import dev.flotilla.control.load.LoadAggregator;
import dev.flotilla.control.load.LoadAggregatorCalls;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** In-memory load aggregators by address. Calls to any other address fail. */
final class MemoryBoards implements LoadAggregatorCalls {
  final Map<String, LoadAggregator> running = new HashMap<>();

  @Override
  public CompletableFuture<LoadPostReply> post(String address, LoadPost post) {
    return call(address, board -> board.post(post));
  }

  @Override
  public CompletableFuture<LoadOfBalancers> read(String address, LoadQuery query) {
    return call(address, board -> board.read(query));
  }

  private <A> CompletableFuture<A> call(String address, Function<LoadAggregator, A> call) {
    return running.containsKey(address)
        ? CompletableFuture.completedFuture(call.apply(running.get(address)))
        : CompletableFuture.failedFuture(new IOException("down"));
  }

  @Override
  public void retainOnly(Collection<String> addresses) {}
}
