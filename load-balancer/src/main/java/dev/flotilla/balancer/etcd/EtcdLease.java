package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrantResponse;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveRequest;
import dev.flotilla.proto.etcd.v3.LeaseKeepAliveResponse;
import dev.flotilla.proto.etcd.v3.LeaseLeasesRequest;
import dev.flotilla.proto.etcd.v3.LeaseLeasesResponse;
import dev.flotilla.proto.etcd.v3.LeaseRevokeRequest;
import dev.flotilla.proto.etcd.v3.LeaseRevokeResponse;
import dev.flotilla.proto.etcd.v3.LeaseStatus;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveResponse;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.LeasePage;
import dev.flotilla.proto.mvcc.v1.ListLeases;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RevokeLease;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** etcd's Lease service. */
final class EtcdLease extends LeaseGrpc.LeaseImplBase {
  /** Estimated size of a page of up to 1,000 ids or keys. */
  private static final int PAGE_BYTES = 64 << 10;

  private final EtcdStore store;
  private final OpenCalls calls;
  private final LeaseRenewals renewals;

  EtcdLease(OpenCalls calls) {
    this.store = calls.store;
    this.calls = calls;
    this.renewals = new LeaseRenewals(store, calls.loop);
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> client) {
    GrantLease grant =
        GrantLease.newBuilder().setId(request.getID()).setTtlSeconds(request.getTTL()).build();
    UnaryResponse.send(
        store
            .execute(Command.newBuilder().setGrantLease(grant).build(), EtcdCall.current())
            .thenApply(answer ->
                LeaseGrantResponse.newBuilder()
                    .setHeader(store.header(answer))
                    .setID(answer.result().getLease())
                    .setTTL(answer.result().getTtlSeconds(0))
                    .build()),
        client);
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> client) {
    RevokeLease revoke = RevokeLease.newBuilder().setId(request.getID()).build();
    EtcdCall call = EtcdCall.current();
    UnaryResponse.send(
        store
            .execute(Command.newBuilder().setRevokeLease(revoke).build(), call)
            .thenApply(
                answer -> LeaseRevokeResponse.newBuilder().setHeader(store.header(answer)).build()),
        client);
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> client) {
    return new KeepAliveStream(renewals, calls, client);
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> client) {
    EtcdCall call = EtcdCall.current();
    UnaryResponse.send(
        describe(
                call,
                request,
                ByteString.EMPTY,
                LeaseTimeToLiveResponse.newBuilder().setID(request.getID()))
            .thenApply(found -> {
              call.requireLeased(found.getKeysList(), call.permit().permissions()::mayRead);
              return found.build();
            }),
        client);
  }

  private CompletableFuture<LeaseTimeToLiveResponse.Builder> describe(
      EtcdCall call,
      LeaseTimeToLiveRequest request,
      ByteString afterKey,
      LeaseTimeToLiveResponse.Builder response) {
    GetLease get =
        GetLease.newBuilder()
            .setId(request.getID())
            .setKeys(request.getKeys())
            .setAfterKey(afterKey)
            .build();
    return store
        .read(Query.newBuilder().setLease(get).build(), call)
        .thenCompose(answer -> {
          LeaseInfo lease = answer.result().getLease();
          response
              .setHeader(store.header(answer))
              .setTTL(lease.getGrantedSeconds() == 0 ? -1 : lease.getRemainingSeconds())
              .setGrantedTTL(lease.getGrantedSeconds())
              .addAllKeys(lease.getKeysList());
          return lease.getMore()
              ? call.reserve(PAGE_BYTES)
                  .thenCompose(
                      _ -> describe(call, request, lease.getKeysList().getLast(), response))
              : CompletableFuture.completedFuture(response);
        });
  }

  @Override
  public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> client) {
    UnaryResponse.send(
        list(EtcdCall.current(), ListLeases.getDefaultInstance(), LeaseLeasesResponse.newBuilder())
            .thenApply(LeaseLeasesResponse.Builder::build),
        client);
  }

  private CompletableFuture<LeaseLeasesResponse.Builder> list(
      EtcdCall call, ListLeases from, LeaseLeasesResponse.Builder response) {
    return store
        .read(Query.newBuilder().setLeases(from).build(), call)
        .thenCompose(answer -> {
          LeasePage page = answer.result().getLeases();
          response.setHeader(store.header(answer));
          page.getIdsList().forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
          return page.getMore()
              ? call.reserve(PAGE_BYTES)
                  .thenCompose(_ ->
                      list(
                          call,
                          ListLeases.newBuilder()
                              .setAfter(true)
                              .setAfterId(page.getIdsList().getLast())
                              .build(),
                          response))
              : CompletableFuture.completedFuture(response);
        });
  }
}
