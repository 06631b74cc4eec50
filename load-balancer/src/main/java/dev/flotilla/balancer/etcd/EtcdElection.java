package dev.flotilla.balancer.etcd;

import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.proto.etcd.v3.CampaignRequest;
import dev.flotilla.proto.etcd.v3.CampaignResponse;
import dev.flotilla.proto.etcd.v3.ElectionGrpc;
import dev.flotilla.proto.etcd.v3.LeaderKey;
import dev.flotilla.proto.etcd.v3.LeaderRequest;
import dev.flotilla.proto.etcd.v3.LeaderResponse;
import dev.flotilla.proto.etcd.v3.ProclaimRequest;
import dev.flotilla.proto.etcd.v3.ProclaimResponse;
import dev.flotilla.proto.etcd.v3.ResignRequest;
import dev.flotilla.proto.etcd.v3.ResignResponse;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** etcd's Election service. An election is a lock whose key holds the leader's value. */
final class EtcdElection extends ElectionGrpc.ElectionImplBase {
  private static final String NOT_LEADER = "election: not leader";

  private final LockQueues queues;

  EtcdElection(LockQueues queues) {
    this.queues = queues;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> client) {
    new LockWaiter<>(
        queues,
        EtcdCall.current(),
        client,
        request.getName(),
        request.getValue(),
        request.getLease(),
        NOT_LEADER,
        acquired ->
            CampaignResponse.newBuilder()
                .setHeader(acquired.header())
                .setLeader(
                    LeaderKey.newBuilder()
                        .setName(request.getName())
                        .setKey(acquired.key())
                        .setRev(acquired.createRevision())
                        .setLease(acquired.lease()))
                .build());
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> client) {
    EtcdCall call = EtcdCall.current();
    LeaderKey leader = request.getLeader();
    RequestOp put = QueueRequests.put(leader.getKey(), request.getValue(), leader.getLease());
    UnaryResponse.sendLock(
        ifLeader(request.hasLeader(), leader, put, call)
            .thenApply(answer -> {
              if (!answer.result().getTxn().getSucceeded()) {
                throw EtcdErrors.unknown(NOT_LEADER);
              }
              return ProclaimResponse.newBuilder().setHeader(queues.store.header(answer)).build();
            }),
        call,
        client);
  }

  /** Does nothing if the caller is no longer the leader. */
  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> client) {
    EtcdCall call = EtcdCall.current();
    LeaderKey leader = request.getLeader();
    UnaryResponse.sendLock(
        ifLeader(request.hasLeader(), leader, QueueRequests.delete(leader.getKey()), call)
            .thenApply(answer ->
                ResignResponse.newBuilder().setHeader(queues.store.header(answer)).build()),
        call,
        client);
  }

  private CompletableFuture<MvccAnswer.Executed> ifLeader(
      boolean given, LeaderKey leader, RequestOp operation, EtcdCall call) {
    if (!given) {
      return CompletableFuture.failedFuture(
          EtcdErrors.unknown("\"leader\" field must be provided"));
    }
    // Revision 0 would match a missing key; -1 never matches.
    long term = leader.getRev() == 0 ? -1 : leader.getRev();
    return queues.store.execute(
        QueueRequests.ifCreatedAt(leader.getKey(), term).addSuccess(operation).build(), call);
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> client) {
    EtcdCall call = EtcdCall.current();
    RangeRequest oldest = QueueRequests.oldest(request.getName()).build();
    UnaryResponse.sendLock(
        RangeCall.read(queues.store, call, oldest)
            .thenApply(range -> {
              if (range.getKvsCount() == 0) {
                throw EtcdErrors.unknown("election: no leader");
              }
              return LeaderResponse.newBuilder()
                  .setHeader(range.getHeader())
                  .setKv(range.getKvs(0))
                  .build();
            }),
        call,
        client);
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> client) {
    new LeaderObserver(queues.calls, request.getName(), client);
  }
}
