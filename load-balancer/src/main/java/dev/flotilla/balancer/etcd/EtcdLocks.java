package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.MethodTable.UnaryHandler;
import dev.flotilla.client.lock.LockKeys;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.common.net.ReplyBudget;
import dev.flotilla.proto.etcd.v3.CampaignRequest;
import dev.flotilla.proto.etcd.v3.CampaignResponse;
import dev.flotilla.proto.etcd.v3.ElectionGrpc;
import dev.flotilla.proto.etcd.v3.LeaderKey;
import dev.flotilla.proto.etcd.v3.LeaderRequest;
import dev.flotilla.proto.etcd.v3.LeaderResponse;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.LockRequest;
import dev.flotilla.proto.etcd.v3.LockResponse;
import dev.flotilla.proto.etcd.v3.ProclaimRequest;
import dev.flotilla.proto.etcd.v3.ProclaimResponse;
import dev.flotilla.proto.etcd.v3.ResignRequest;
import dev.flotilla.proto.etcd.v3.ResignResponse;
import dev.flotilla.proto.etcd.v3.UnlockRequest;
import dev.flotilla.proto.etcd.v3.UnlockResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * etcd's Lock and Election services. An election is a lock whose key holds the leader's value. A
 * {@link LockWaiter} starts waiting when it is constructed, and responds to its client itself.
 */
final class EtcdLocks {
  private static final String NOT_LEADER = "election: not leader";

  private final LockQueues queues;

  private final EtcdStore store;

  EtcdLocks(LockQueues queues) {
    this.queues = queues;
    this.store = queues.store;
  }

  void addTo(MethodTable methods, Supplier<ReplyBudget.@Nullable Account> replyMemory) {
    methods.addLockMethod(LockGrpc.getLockMethod(), this::lock);
    methods.addUnary(LockGrpc.getUnlockMethod(), withLockErrors(this::unlock));
    methods.addLockMethod(ElectionGrpc.getCampaignMethod(), this::campaign);
    methods.addUnary(ElectionGrpc.getProclaimMethod(), withLockErrors(this::proclaim));
    methods.addUnary(ElectionGrpc.getResignMethod(), withLockErrors(this::resign));
    methods.addUnary(ElectionGrpc.getLeaderMethod(), withLockErrors(this::leader));
    methods.addObserverBased(
        ElectionGrpc.getObserveMethod(),
        (request, client) ->
            new LeaderObserver(queues.calls, request.getName(), client, replyMemory.get()));
  }

  /** Converts failures with {@link EtcdErrors#ofLock}. */
  private static <Q, A> UnaryHandler<Q, A> withLockErrors(UnaryHandler<Q, A> handler) {
    return (request, call) ->
        handler
            .handle(request, call)
            .exceptionallyCompose(
                error -> CompletableFuture.failedFuture(EtcdErrors.ofLock(error, call)));
  }

  private void lock(LockRequest request, StreamObserver<LockResponse> client) {
    new LockWaiter<>(
        queues,
        EtcdCall.current(),
        client,
        request.getName(),
        ByteString.EMPTY,
        request.getLease(),
        "mutex: session is expired",
        acquired ->
            LockResponse.newBuilder().setHeader(acquired.header()).setKey(acquired.key()).build());
  }

  /** Deletes the lock's key. The call succeeds even if the key no longer exists. */
  private CompletableFuture<UnlockResponse> unlock(UnlockRequest request, EtcdCall call) {
    RequestOp delete = LockKeys.delete(request.getKey());
    return store
        .execute(TxnRequest.newBuilder().addSuccess(delete).build(), call)
        .thenApply(answer -> UnlockResponse.newBuilder().setHeader(store.header(answer)).build());
  }

  private void campaign(CampaignRequest request, StreamObserver<CampaignResponse> client) {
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

  private CompletableFuture<ProclaimResponse> proclaim(ProclaimRequest request, EtcdCall call) {
    LeaderKey leader = request.getLeader();
    return executeAsLeader(
            request.hasLeader(),
            LockKeys.proclaim(leader.getKey(), expectedCreateRevision(leader), request.getValue()),
            call)
        .thenApply(answer -> {
          if (!answer.result().getTxn().getSucceeded()) {
            throw EtcdErrors.unknown(NOT_LEADER);
          }
          return ProclaimResponse.newBuilder().setHeader(store.header(answer)).build();
        });
  }

  /** Gives up the leadership, or does nothing if the caller is no longer the leader. */
  private CompletableFuture<ResignResponse> resign(ResignRequest request, EtcdCall call) {
    LeaderKey leader = request.getLeader();
    TxnRequest.Builder delete =
        LockKeys.ifCreatedAt(leader.getKey(), expectedCreateRevision(leader))
            .addSuccess(LockKeys.delete(leader.getKey()));
    return executeAsLeader(request.hasLeader(), delete, call)
        .thenApply(answer -> ResignResponse.newBuilder().setHeader(store.header(answer)).build());
  }

  private CompletableFuture<MvccAnswer.Executed> executeAsLeader(
      boolean hasLeaderField, TxnRequest.Builder txn, EtcdCall call) {
    if (!hasLeaderField) {
      return CompletableFuture.failedFuture(
          EtcdErrors.unknown("\"leader\" field must be provided"));
    }
    return store.execute(txn.build(), call);
  }

  /** Returns the leader key's create revision, with -1 for 0, which would match a missing key. */
  private static long expectedCreateRevision(LeaderKey leader) {
    return leader.getRev() == 0 ? -1 : leader.getRev();
  }

  private CompletableFuture<LeaderResponse> leader(LeaderRequest request, EtcdCall call) {
    // The leader is the lock's holder. Revision 0 reads the current state.
    return LockQueues.readHolder(store, call, request.getName(), 0)
        .thenApply(range -> {
          if (range.getKvsCount() == 0) {
            throw EtcdErrors.unknown("election: no leader");
          }
          return LeaderResponse.newBuilder()
              .setHeader(range.getHeader())
              .setKv(range.getKvs(0))
              .build();
        });
  }
}
