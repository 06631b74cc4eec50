package dev.flotilla.server.backup;

import dev.flotilla.proto.source.v1.CutsGrpc;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import dev.flotilla.raft.BackupHandler;
import io.grpc.stub.StreamObserver;

/**
 * The gRPC service through which a node participates in a consistent cut. The leader of the
 * metadata group first calls {@code hold}, which blocks new writes in the groups that this node
 * leads, and returns where their logs end. Once all nodes have replied, it calls {@code release}.
 */
final class CutsService extends CutsGrpc.CutsImplBase {
  private final BackupHandler node;

  CutsService(BackupHandler node) {
    this.node = node;
  }

  @Override
  public void hold(HoldRequest request, StreamObserver<HoldReply> reply) {
    GrpcResponses.respond(reply, () -> node.hold(request));
  }

  @Override
  public void release(ReleaseRequest request, StreamObserver<ReleaseReply> reply) {
    GrpcResponses.respond(reply, () -> node.release(request));
  }
}
