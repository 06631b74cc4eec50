package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaFollower;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterEnvironment.Timer;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RenewLeases;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.RevokeLease;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the live balancers that serve one group over the etcd API, for etcd's member list. Each
 * balancer registers a leased key in the metadata group, and watches the keys of the others. While
 * that group has no leader, the list remains unchanged.
 */
public final class BalancerList implements AutoCloseable {
  private static final int TTL_SECONDS = 30;
  private static final long RENEW_NANOS = 10_000_000_000L;
  private static final long RETRY_NANOS = 1_000_000_000L;
  private static final long CLOSE_NANOS = 300_000_000L;

  private final EtcdStore meta;
  private final String prefix;
  private final String clientUrl;
  private final Timer timer;

  private final PeriodicTask registrationTask;

  private final MetaFollower follower;
  private volatile List<String> clientUrls = List.of();

  /** The lease to which this balancer's key is attached, or 0 before registration. */
  private volatile long lease;

  private volatile boolean closed;

  private BalancerList(EtcdStore meta, MetaStore keys, int group, String clientUrl, Timer timer) {
    this.meta = meta;
    this.prefix = "balancers/" + group + "/";
    this.clientUrl = clientUrl;
    this.timer = timer;
    this.registrationTask = timer.tasks().named("etcd-member-list");
    this.follower =
        keys.follow(
            prefix,
            copy ->
                clientUrls =
                    copy.entries().values().stream()
                        .map(entry -> entry.value().toStringUtf8())
                        .toList());
  }

  /** Registers this balancer for a group, or returns empty if there is no metadata group. */
  public static Optional<BalancerList> join(
      List<GroupView> groups,
      MvccService service,
      RouterEnvironment environment,
      int group,
      String clientUrl) {
    return MetaStore.of(groups, service, environment)
        .map(keys -> {
          int metaId = groups.stream().filter(GroupView::isMeta).findFirst().orElseThrow().id();
          // The etcd cluster and member ids are 0, because no client sees this store's responses.
          EtcdStore meta = new EtcdStore(service, metaId, new EtcdIdentity(0, 0, clientUrl));
          BalancerList list = new BalancerList(meta, keys, group, clientUrl, environment.timer());
          list.refreshRegistration();
          return list;
        });
  }

  public List<String> clientUrls() {
    return clientUrls;
  }

  private void refreshRegistration() {
    if (!closed) {
      var _ =
          registrationTask
              .start(() -> lease == 0 ? register() : renew())
              .whenComplete((_, error) ->
                  timer.after(
                      error == null ? RENEW_NANOS : RETRY_NANOS, this::refreshRegistration));
    }
  }

  private CompletableFuture<?> register() {
    Command grant =
        Command.newBuilder()
            .setGrantLease(GrantLease.newBuilder().setTtlSeconds(TTL_SECONDS))
            .build();
    return meta.execute(grant, CallOptions.DEFAULT)
        .thenCompose(granted -> {
          long id = granted.result().getLease();
          // The key is named after the lease, because balancers behind one address share a URL.
          PutRequest.Builder put =
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8(prefix + Long.toHexString(id)))
                  .setValue(ByteString.copyFromUtf8(clientUrl))
                  .setLease(id);
          return meta.execute(
                  TxnRequest.newBuilder()
                      .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                      .build(),
                  CallOptions.DEFAULT)
              .thenRun(() -> lease = id);
        });
  }

  private CompletableFuture<?> renew() {
    Command renew =
        Command.newBuilder().setRenewLeases(RenewLeases.newBuilder().addIds(lease)).build();
    return meta.execute(renew, CallOptions.DEFAULT)
        .thenCompose(answer ->
            answer.result().getTtlSeconds(0) > 0
                ? CompletableFuture.completedFuture(true)
                : register().thenApply(_ -> true));
  }

  /** Deregisters. If the metadata group does not respond in time, the key's lease expires. */
  @Override
  public void close() {
    closed = true;
    registrationTask.close();
    follower.close();
    if (lease != 0) {
      Command revoke =
          Command.newBuilder().setRevokeLease(RevokeLease.newBuilder().setId(lease)).build();
      meta.execute(revoke, new CallOptions(CLOSE_NANOS, null))
          .handle((_, _) -> true)
          .completeOnTimeout(false, CLOSE_NANOS, TimeUnit.NANOSECONDS)
          .join();
    }
  }
}
