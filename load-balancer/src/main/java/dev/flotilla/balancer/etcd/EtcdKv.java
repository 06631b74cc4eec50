package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.watch.EventFeed;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.proto.etcd.v3.CompactionRequest;
import dev.flotilla.proto.etcd.v3.CompactionResponse;
import dev.flotilla.proto.etcd.v3.CopyKeysResponse;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.MigrationGrpc;
import dev.flotilla.proto.etcd.v3.RaiseRevisionResponse;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compact;
import dev.flotilla.proto.mvcc.v1.CopyKeys;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.DeleteRangeResponse;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Implements etcd's KV service: reads, writes, transactions and compaction. One Raft group stores
 * all keys.
 */
record EtcdKv(EtcdStore store, EventFeed feed, HostCluster cluster, SpaceReclaimer reclaimer) {

  /**
   * The memory to reserve for a transaction's response. This is the group's default size limit for
   * a result, which the last value may exceed.
   */
  private static final int TXN_RESPONSE_BYTES = 4 << 20;

  /**
   * Writes that return at most this many keys reserve no memory. This covers locks and
   * compare-and-swap loops, whose concurrency a reservation would limit severely.
   */
  private static final int MAX_UNRESERVED_KEYS = 2;

  void addTo(MethodTable methods) {
    methods.addUnary(KVGrpc.getRangeMethod(), this::range);
    methods.addUnary(KVGrpc.getPutMethod(), this::put);
    methods.addUnary(KVGrpc.getDeleteRangeMethod(), this::deleteRange);
    methods.addUnary(KVGrpc.getTxnMethod(), this::txn);
    methods.addUnary(KVGrpc.getCompactMethod(), this::compact);
    methods.addUnary(MigrationGrpc.getRaiseRevisionMethod(), this::raiseRevision);
    methods.addUnary(MigrationGrpc.getCopyKeysMethod(), this::copyKeys);
  }

  /**
   * Returns the frequently used methods that have a fast path which bypasses grpc-java. Requests
   * for key ranges do not qualify, because the size of their responses is unbounded.
   */
  List<FastPathCall.Method<?>> fastPathMethods(EtcdCallRecorder recorder) {
    return List.of(
        new FastPathCall.Method<>(
            KVGrpc.getRangeMethod(),
            RangeRequest.parser(),
            range -> range.getRangeEnd().isEmpty(),
            recorder.instrument(KVGrpc.getRangeMethod(), this::range)),
        new FastPathCall.Method<>(
            KVGrpc.getPutMethod(),
            PutRequest.parser(),
            _ -> true,
            recorder.instrument(KVGrpc.getPutMethod(), this::put)),
        new FastPathCall.Method<>(
            KVGrpc.getTxnMethod(),
            TxnRequest.parser(),
            txn -> !anyOperation(txn, EtcdKv::hasRangeEnd),
            recorder.instrument(KVGrpc.getTxnMethod(), this::txn)));
  }

  private static boolean hasRangeEnd(RequestOp operation) {
    return !operation.getRequestRange().getRangeEnd().isEmpty()
        || !operation.getRequestDeleteRange().getRangeEnd().isEmpty();
  }

  private CompletableFuture<RangeResponse> range(RangeRequest request, EtcdCall call) {
    return RangeCall.read(store, call, request);
  }

  private CompletableFuture<PutResponse> put(PutRequest request, EtcdCall call) {
    return write(RequestOp.newBuilder().setRequestPut(request), call)
        .thenApply(txn ->
            txn.getResponses(0).getResponsePut().toBuilder().setHeader(txn.getHeader()).build());
  }

  private CompletableFuture<DeleteRangeResponse> deleteRange(
      DeleteRangeRequest request, EtcdCall call) {
    return write(RequestOp.newBuilder().setRequestDeleteRange(request), call)
        .thenApply(txn ->
            txn.getResponses(0).getResponseDeleteRange().toBuilder()
                .setHeader(txn.getHeader())
                .build());
  }

  CompletableFuture<TxnResponse> txn(TxnRequest txn, EtcdCall call) {
    boolean writes = anyOperation(txn, op -> op.hasRequestPut() || op.hasRequestDeleteRange());
    return writes ? write(txn, call) : read(txn, call);
  }

  private CompletableFuture<TxnResponse> write(RequestOp.Builder operation, EtcdCall call) {
    return write(TxnRequest.newBuilder().addSuccess(operation).build(), call);
  }

  /**
   * Executes a transaction that writes. Memory for the response is reserved first, because unlike a
   * read, a write cannot be repeated if its response does not fit. A write that returns few keys
   * reserves 0 bytes, and is charged for its response afterwards. Such charges can overdraw the
   * balancer's memory budget, and only then does a reservation of 0 bytes wait.
   */
  private CompletableFuture<TxnResponse> write(TxnRequest txn, EtcdCall call) {
    long keys = maxReturnedKeys(txn);
    int reserved = keys > MAX_UNRESERVED_KEYS ? TXN_RESPONSE_BYTES : 0;
    CompletableFuture<MvccAnswer.Executed> executed =
        keys == 0
            ? store.execute(txn, call)
            : call.reserve(reserved).thenCompose(_ -> store.execute(txn, call));
    return executed.thenApply(answer -> {
      int bytes = keys == 0 ? 0 : answer.result().getSerializedSize();
      call.permit().adjustReservation(reserved, bytes <= AdmissionControl.SMALL_BYTES ? 0 : bytes);
      return answer.result().getTxn().toBuilder().setHeader(store.header(answer)).build();
    });
  }

  /** Returns an upper bound on the number of keys in the response. */
  private static long maxReturnedKeys(TxnRequest txn) {
    return Math.max(maxReturnedKeys(txn.getSuccessList()), maxReturnedKeys(txn.getFailureList()));
  }

  private static long maxReturnedKeys(List<RequestOp> branch) {
    long keys = 0;
    for (RequestOp operation : branch) {
      long selected = hasRangeEnd(operation) ? Integer.MAX_VALUE : 1;
      RangeRequest range = operation.getRequestRange();
      keys +=
          switch (operation.getRequestCase()) {
            case REQUEST_RANGE ->
                range.getCountOnly()
                    ? 0
                    : Math.min(selected, range.getLimit() > 0 ? range.getLimit() : selected);
            case REQUEST_PUT -> operation.getRequestPut().getPrevKv() ? 1 : 0;
            case REQUEST_DELETE_RANGE ->
                operation.getRequestDeleteRange().getPrevKv() ? selected : 0;
            case REQUEST_TXN -> maxReturnedKeys(operation.getRequestTxn());
            case REQUEST_NOT_SET -> 0;
          };
    }
    return keys;
  }

  private CompletableFuture<TxnResponse> read(TxnRequest txn, EtcdCall call) {
    // A compare-only transaction must be linearizable: clients use it to check lock ownership.
    boolean serializable =
        anyOperation(txn, RequestOp::hasRequestRange)
            && !anyOperation(
                txn, op -> op.hasRequestRange() && !op.getRequestRange().getSerializable());
    MvccRequest.Read request =
        // With 0, a stale read does not wait for the replica to apply a particular log index.
        new MvccRequest.Read(
            store.group(),
            Query.newBuilder().setTxn(txn).build(),
            serializable ? Consistency.STALE : Consistency.LINEARIZABLE,
            0,
            anyOperation(txn, op -> !op.getRequestRange().getRangeEnd().isEmpty()));
    return readWithMemory(request, call, 0)
        .thenApply(
            answer -> answer.result().getTxn().toBuilder().setHeader(store.header(answer)).build());
  }

  /**
   * Reads, and reserves memory if the response is large. If no memory is free, the response is
   * discarded, and the read is repeated once the memory has been reserved.
   */
  private CompletableFuture<MvccAnswer.Read> readWithMemory(
      MvccRequest.Read request, EtcdCall call, int reservedBytes) {
    return store
        .read(request, call)
        .thenCompose(answer -> {
          int bytes = answer.result().getSerializedSize();
          if (bytes <= Math.max(AdmissionControl.SMALL_BYTES, reservedBytes)
              || call.permit().tryReserve(bytes - reservedBytes)) {
            return CompletableFuture.completedFuture(answer);
          }
          // A call that holds memory must not wait for more, because two such calls could deadlock.
          return reservedBytes == 0
              ? call.reserve(bytes).thenCompose(_ -> readWithMemory(request, call, bytes))
              : CompletableFuture.failedFuture(EtcdErrors.tooManyRequests());
        });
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

  private CompletableFuture<CompactionResponse> compact(CompactionRequest request, EtcdCall call) {
    Compact.Builder compact = Compact.newBuilder().setRevision(request.getRevision());
    // Let the feed read the events first, so that up-to-date watches lose none to the compaction.
    return feed.awaitRevision(request.getRevision())
        .thenCompose(_ -> store.execute(Command.newBuilder().setCompact(compact).build(), call))
        .thenCompose(answer ->
            request.getPhysical()
                ? reclaimer.awaitRemoval(call).thenApply(_ -> answer)
                : CompletableFuture.completedFuture(answer))
        .thenApply(
            answer -> CompactionResponse.newBuilder().setHeader(store.header(answer)).build());
  }

  /** Writes keys and leases of another store, an extension for migrations. */
  private CompletableFuture<CopyKeysResponse> copyKeys(CopyKeys request, EtcdCall call) {
    return store
        .execute(Command.newBuilder().setCopyKeys(request).build(), call)
        .thenApply(answer ->
            CopyKeysResponse.newBuilder().addAllKept(answer.result().getKeptList()).build());
  }

  /** Raises the store's revision, an extension for migrations. */
  private CompletableFuture<RaiseRevisionResponse> raiseRevision(
      RaiseRevision request, EtcdCall call) {
    return store
        .execute(Command.newBuilder().setRaiseRevision(request).build(), call)
        .thenApply(
            answer -> RaiseRevisionResponse.newBuilder().setHeader(store.header(answer)).build());
  }
}
