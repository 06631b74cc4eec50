package dev.flotilla.server.node;

import dev.flotilla.control.load.LoadBoard;
import dev.flotilla.proto.load.v1.LoadBoardsGrpc;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.function.Supplier;

/**
 * The gRPC service for a node's {@link LoadBoard}, to which the cluster's balancers post their load
 * statistics and from which the combined load is read. {@code LoadBoards} is the service's wire
 * name.
 */
final class LoadBoardService extends LoadBoardsGrpc.LoadBoardsImplBase {
  private final String clusterId;
  private final LoadBoard board;

  LoadBoardService(String clusterId, LoadBoard board) {
    this.clusterId = clusterId;
    this.board = board;
  }

  @Override
  public void post(LoadPost post, StreamObserver<LoadPostReply> answer) {
    reply(post.getClusterId(), () -> board.post(post), answer);
  }

  @Override
  public void read(LoadQuery query, StreamObserver<LoadOfBalancers> answer) {
    reply(query.getClusterId(), () -> board.read(query), answer);
  }

  private <A> void reply(String askedCluster, Supplier<A> reply, StreamObserver<A> answer) {
    if (askedCluster.equals(clusterId)) {
      answer.onNext(reply.get());
      answer.onCompleted();
    } else {
      answer.onError(
          Status.FAILED_PRECONDITION
              .withDescription("this node belongs to cluster '" + clusterId + "'")
              .asException());
    }
  }
}
