package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.LockRequest;
import dev.flotilla.proto.etcd.v3.LockResponse;
import dev.flotilla.proto.etcd.v3.UnlockRequest;
import dev.flotilla.proto.etcd.v3.UnlockResponse;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import io.grpc.stub.StreamObserver;

/** etcd's Lock service. */
final class EtcdLock extends LockGrpc.LockImplBase {
  private final LockQueues queues;

  EtcdLock(LockQueues queues) {
    this.queues = queues;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> client) {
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

  /** Succeeds even if the key no longer exists. */
  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> client) {
    EtcdCall call = EtcdCall.current();
    TxnRequest delete =
        TxnRequest.newBuilder().addSuccess(QueueRequests.delete(request.getKey())).build();
    UnaryResponse.sendLock(
        queues
            .store
            .execute(delete, call)
            .thenApply(answer ->
                UnlockResponse.newBuilder().setHeader(queues.store.header(answer)).build()),
        call,
        client);
  }
}
