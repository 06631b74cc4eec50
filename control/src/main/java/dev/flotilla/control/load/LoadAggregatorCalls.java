package dev.flotilla.control.load;

import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** The RPCs to the {@link LoadAggregator}s. Each completes within two seconds, on any thread. */
public interface LoadAggregatorCalls {
  CompletableFuture<LoadPostReply> post(String address, LoadPost post);

  CompletableFuture<LoadOfBalancers> read(String address, LoadQuery query);

  /** Closes the connections to all addresses except the given ones. */
  void retainOnly(Collection<String> addresses);
}
