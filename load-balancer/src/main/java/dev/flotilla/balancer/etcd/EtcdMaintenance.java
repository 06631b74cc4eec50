package dev.flotilla.balancer.etcd;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.MvccAnswer;
import dev.flotilla.proto.etcd.v3.AlarmRequest;
import dev.flotilla.proto.etcd.v3.AlarmResponse;
import dev.flotilla.proto.etcd.v3.DefragmentRequest;
import dev.flotilla.proto.etcd.v3.DefragmentResponse;
import dev.flotilla.proto.etcd.v3.HashKVRequest;
import dev.flotilla.proto.etcd.v3.HashKVResponse;
import dev.flotilla.proto.etcd.v3.HashRequest;
import dev.flotilla.proto.etcd.v3.HashResponse;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import dev.flotilla.proto.etcd.v3.MoveLeaderRequest;
import dev.flotilla.proto.etcd.v3.MoveLeaderResponse;
import dev.flotilla.proto.etcd.v3.SnapshotRequest;
import dev.flotilla.proto.etcd.v3.SnapshotResponse;
import dev.flotilla.proto.etcd.v3.StatusRequest;
import dev.flotilla.proto.etcd.v3.StatusResponse;
import dev.flotilla.proto.mvcc.v1.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** etcd's Maintenance service: status, hashes and alarms. */
final class EtcdMaintenance extends MaintenanceGrpc.MaintenanceImplBase {
  private final EtcdStore store;

  EtcdMaintenance(EtcdStore store) {
    this.store = store;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> client) {
    UnaryResponse.send(readStatus(EtcdCall.current()::options), client);
  }

  /** Without a leader, returns the status of any replica and lists the error in the response. */
  CompletableFuture<StatusResponse> readStatus(Supplier<CallOptions> options) {
    return store
        .state(options.get())
        .thenApply(state -> status(state).setLeader(store.identity().memberId()).build())
        .exceptionallyCompose(error ->
            store
                .staleState(options.get())
                .thenApply(state ->
                    status(state)
                        .addErrors(String.valueOf(EtcdErrors.statusOf(error).getDescription()))
                        .build()));
  }

  private StatusResponse.Builder status(MvccAnswer.Read state) {
    // JSON omits a size of 0, which clients treat as an error.
    long bytes = Math.max(1, state.result().getState().getBytes());
    return StatusResponse.newBuilder()
        .setHeader(store.header(state))
        .setVersion(EtcdServices.VERSION)
        .setDbSize(bytes)
        .setDbSizeInUse(bytes)
        .setRaftIndex(state.index())
        .setRaftAppliedIndex(state.index())
        .setRaftTerm(state.term());
  }

  /** There are no alarms. A full disk is reported as an error on each write. */
  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> client) {
    if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
      client.onError(EtcdErrors.unsupported("this store has no alarms"));
    } else {
      UnaryResponse.send(AlarmResponse.getDefaultInstance(), client);
    }
  }

  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> client) {
    UnaryResponse.send(DefragmentResponse.getDefaultInstance(), client);
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> client) {
    UnaryResponse.send(
        store
            .state(EtcdCall.current().options())
            .thenApply(state ->
                HashResponse.newBuilder()
                    .setHeader(store.header(state))
                    .setHash(hash(state))
                    .build()),
        client);
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> client) {
    UnaryResponse.send(
        store
            .state(EtcdCall.current().options())
            .thenApply(state -> {
              long newest = state.result().getRevision();
              long wanted = request.getRevision();
              if (wanted > newest) {
                throw EtcdErrors.of(Status.STATUS_FUTURE_REVISION, "");
              }
              if (wanted > 0 && wanted < newest) {
                throw wanted < state.result().getCompactRevision()
                    ? EtcdErrors.compacted()
                    : EtcdErrors.unsupported("only the newest revision has a hash");
              }
              return HashKVResponse.newBuilder()
                  .setHeader(store.header(state))
                  .setHash(hash(state))
                  .setCompactRevision(state.result().getCompactRevision())
                  .build();
            }),
        client);
  }

  /** Never 0, which would be left out of JSON. */
  private static int hash(MvccAnswer.Read state) {
    int hash = Long.hashCode(state.result().getState().getHash());
    return hash == 0 ? 1 : hash;
  }

  /** etcd sends its own database file, which only an etcd can restore. */
  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> client) {
    client.onError(EtcdErrors.unsupported("this store has no etcd database file"));
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> client) {
    client.onError(
        request.getTargetID() == store.identity().memberId()
            ? EtcdErrors.unsupported("leadership is moved with the flotilla command")
            : EtcdErrors.memberNotFound());
  }
}
