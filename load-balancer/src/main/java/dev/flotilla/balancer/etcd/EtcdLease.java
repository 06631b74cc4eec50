package dev.flotilla.balancer.etcd;

import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrantResponse;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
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
import java.util.concurrent.CompletableFuture;

/**
 * Implements etcd's Lease service. Unlike in etcd, a lease is owned by the user who created it, and
 * access to other users' leases is restricted. A call's permit holds the client's permissions.
 */
final class EtcdLease {
  /** The memory to reserve for each further page, of up to 1,000 lease ids or keys. */
  private static final int PAGE_BYTES = 64 << 10;

  private final EtcdStore store;

  private final OpenCalls calls;

  private final LeaseRenewals renewals;

  EtcdLease(OpenCalls calls) {
    this.store = calls.store;
    this.calls = calls;
    this.renewals = new LeaseRenewals(store, calls.loop);
  }

  void addTo(MethodTable methods) {
    methods.addUnary(LeaseGrpc.getLeaseGrantMethod(), this::grant);
    methods.addUnary(LeaseGrpc.getLeaseRevokeMethod(), this::revoke);
    methods.addUnary(LeaseGrpc.getLeaseTimeToLiveMethod(), this::timeToLive);
    methods.addUnary(
        LeaseGrpc.getLeaseLeasesMethod(),
        (_, call) -> list(call, ListLeases.newBuilder(), LeaseLeasesResponse.newBuilder()));
    methods.addBidiStreaming(
        LeaseGrpc.getLeaseKeepAliveMethod(),
        client -> new KeepAliveStream(renewals, calls, client));
  }

  private CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request, EtcdCall call) {
    GrantLease grant =
        GrantLease.newBuilder().setId(request.getID()).setTtlSeconds(request.getTTL()).build();
    return store
        .execute(Command.newBuilder().setGrantLease(grant).build(), call)
        .thenApply(answer ->
            LeaseGrantResponse.newBuilder()
                .setHeader(store.header(answer))
                .setID(answer.result().getLease())
                .setTTL(answer.result().getTtlSeconds(0))
                .build());
  }

  private CompletableFuture<LeaseRevokeResponse> revoke(LeaseRevokeRequest request, EtcdCall call) {
    RevokeLease revoke = RevokeLease.newBuilder().setId(request.getID()).build();
    return store
        .execute(Command.newBuilder().setRevokeLease(revoke).build(), call)
        .thenApply(
            answer -> LeaseRevokeResponse.newBuilder().setHeader(store.header(answer)).build());
  }

  private CompletableFuture<LeaseTimeToLiveResponse> timeToLive(
      LeaseTimeToLiveRequest request, EtcdCall call) {
    GetLease.Builder get = GetLease.newBuilder().setId(request.getID()).setKeys(request.getKeys());
    return describe(call, get, LeaseTimeToLiveResponse.newBuilder().setID(request.getID()));
  }

  private CompletableFuture<LeaseTimeToLiveResponse> describe(
      EtcdCall call, GetLease.Builder pageQuery, LeaseTimeToLiveResponse.Builder response) {
    return store
        .read(Query.newBuilder().setLease(pageQuery).build(), call)
        .thenCompose(answer -> {
          LeaseInfo lease = answer.result().getLease();
          store.leasePermissions(call).requireOwner(lease);
          response
              .setHeader(store.header(answer))
              .setTTL(lease.getGrantedSeconds() == 0 ? -1 : lease.getRemainingSeconds())
              .setGrantedTTL(lease.getGrantedSeconds())
              .addAllKeys(lease.getKeysList());
          if (!lease.getMore()) {
            store
                .leasePermissions(call)
                .requireKeys(
                    response.getKeysList(), call.permit().permissionsIn(store.group())::mayRead);
            return CompletableFuture.completedFuture(response.build());
          }
          pageQuery.setAfterKey(lease.getKeysList().getLast());
          return call.reserve(PAGE_BYTES).thenCompose(_ -> describe(call, pageQuery, response));
        });
  }

  private CompletableFuture<LeaseLeasesResponse> list(
      EtcdCall call, ListLeases.Builder pageQuery, LeaseLeasesResponse.Builder response) {
    return store
        .read(Query.newBuilder().setLeases(pageQuery).build(), call)
        .thenCompose(answer -> {
          LeasePage page = answer.result().getLeases();
          response.setHeader(store.header(answer));
          return addVisibleLeases(call, page, response)
              .thenCompose(_ -> {
                if (!page.getMore()) {
                  return CompletableFuture.completedFuture(response.build());
                }
                pageQuery.setAfter(true).setAfterId(page.getIdsList().getLast());
                return call.reserve(PAGE_BYTES).thenCompose(_ -> list(call, pageQuery, response));
              });
        });
  }

  private CompletableFuture<?> addVisibleLeases(
      EtcdCall call, LeasePage page, LeaseLeasesResponse.Builder response) {
    CompletableFuture<?> added = CompletableFuture.completedFuture(true);
    for (int i = 0; i < page.getIdsCount(); i++) {
      long id = page.getIds(i);
      int index = i;
      added =
          added
              .thenCompose(_ -> store.leasePermissions(call).isVisible(page, index))
              .thenAccept(visible -> {
                if (visible) {
                  response.addLeases(LeaseStatus.newBuilder().setID(id));
                }
              });
    }
    return added;
  }
}
