package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.watch.EventFeed;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.CompactionResponse;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compact;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.DeleteRangeResponse;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** etcd's KV service: reads, writes, transactions and compaction. */
final class EtcdKv extends KVGrpc.KVImplBase {
  private final EtcdStore store;
  private final EventFeed feed;

  EtcdKv(EtcdStore store, EventFeed feed) {
    this.store = store;
    this.feed = feed;
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
    UnaryResponse.send(RangeCall.read(store, EtcdCall.current(), request), observer);
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    UnaryResponse.send(
        write(RequestOp.newBuilder().setRequestPut(request))
            .thenApply(txn ->
                txn.getResponses(0).getResponsePut().toBuilder()
                    .setHeader(txn.getHeader())
                    .build()),
        observer);
  }

  @Override
  public void deleteRange(
      DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
    UnaryResponse.send(
        write(RequestOp.newBuilder().setRequestDeleteRange(request))
            .thenApply(txn ->
                txn.getResponses(0).getResponseDeleteRange().toBuilder()
                    .setHeader(txn.getHeader())
                    .build()),
        observer);
  }

  private CompletableFuture<TxnResponse> write(RequestOp.Builder operation) {
    return write(TxnRequest.newBuilder().addSuccess(operation).build());
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
    boolean writes =
        anyOperation(request, one -> one.hasRequestPut() || one.hasRequestDeleteRange());
    UnaryResponse.send(writes ? write(request) : read(request), observer);
  }

  private CompletableFuture<TxnResponse> write(TxnRequest txn) {
    return store
        .execute(txn, EtcdCall.current())
        .thenApply(
            answer -> answer.result().getTxn().toBuilder().setHeader(store.header(answer)).build());
  }

  private CompletableFuture<TxnResponse> read(TxnRequest txn) {
    // A compare-only transaction must be linearizable: clients use it to check lock ownership.
    boolean serializable =
        anyOperation(txn, RequestOp::hasRequestRange)
            && !anyOperation(
                txn, one -> one.hasRequestRange() && !one.getRequestRange().getSerializable());
    return store
        .read(
            new MvccRequest.Read(
                store.group(),
                Query.newBuilder().setTxn(txn).build(),
                serializable ? Consistency.STALE : Consistency.LINEARIZABLE,
                0,
                anyOperation(txn, one -> !one.getRequestRange().getRangeEnd().isEmpty())),
            EtcdCall.current())
        .thenApply(
            answer -> answer.result().getTxn().toBuilder().setHeader(store.header(answer)).build());
  }

  private static boolean anyOperation(TxnRequest txn, Predicate<RequestOp> wanted) {
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        if (wanted.test(operation)
            || (operation.hasRequestTxn() && anyOperation(operation.getRequestTxn(), wanted))) {
          return true;
        }
      }
    }
    return false;
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    Command command =
        Command.newBuilder()
            .setCompact(Compact.newBuilder().setRevision(request.getRevision()))
            .build();
    EtcdCall call = EtcdCall.current();
    UnaryResponse.send(
        feed.reach(request.getRevision())
            .thenCompose(_ -> store.execute(command, call))
            .thenApply(
                answer -> CompactionResponse.newBuilder().setHeader(store.header(answer)).build()),
        observer);
  }
}
