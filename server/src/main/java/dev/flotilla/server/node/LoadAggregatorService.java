package dev.flotilla.server.node;

import dev.flotilla.control.load.LoadAggregator;
import dev.flotilla.proto.load.v1.LoadBoardsGrpc;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.function.Supplier;

/** The gRPC service for a node's {@link LoadAggregator}, named {@code LoadBoards} on the wire. */
final class LoadAggregatorService extends LoadBoardsGrpc.LoadBoardsImplBase {
  private final String clusterId;
  private final LoadAggregator aggregator;

  LoadAggregatorService(String clusterId, LoadAggregator aggregator) {
    this.clusterId = clusterId;
    this.aggregator = aggregator;
  }

  @Override
  public void post(LoadPost post, StreamObserver<LoadPostReply> observer) {
    reply(post.getClusterId(), () -> aggregator.post(post), observer);
  }

  @Override
  public void read(LoadQuery query, StreamObserver<LoadOfBalancers> observer) {
    reply(query.getClusterId(), () -> aggregator.read(query), observer);
  }

  private <A> void reply(String requestClusterId, Supplier<A> reply, StreamObserver<A> observer) {
    if (requestClusterId.equals(clusterId)) {
      observer.onNext(reply.get());
      observer.onCompleted();
    } else {
      observer.onError(
          Status.FAILED_PRECONDITION
              .withDescription("this node belongs to cluster '" + clusterId + "'")
              .asException());
    }
  }
}
