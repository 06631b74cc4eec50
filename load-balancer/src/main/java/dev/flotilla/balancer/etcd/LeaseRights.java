package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.LeasePage;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.range.KeyInterval;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Who may use a lease. A user who may write all keys may use all leases. Other users see, renew and
 * revoke only their own; a lease without an owner is theirs if they may write all its keys.
 *
 * <p>Revoking a lease or attaching a key to it always requires write permission for all its keys,
 * as in etcd. The check runs before the command, so it misses keys attached in between.
 */
final class LeaseRights {
  /** Each lease of a command costs a read. */
  private static final int MAX_LEASES = 256;

  private LeaseRights() {}

  static CompletableFuture<?> check(EtcdStore store, EtcdCall call, Command command) {
    return check(store, call, command, command.hasRevokeLease());
  }

  /**
   * @param mustOwn whether a lease of another user is refused, whatever its keys
   */
  static CompletableFuture<?> check(
      EtcdStore store, EtcdCall call, Command command, boolean mustOwn) {
    CompletableFuture<?> checked = CompletableFuture.completedFuture(true);
    if (mayUseAll(call)) {
      return checked;
    }
    Set<Long> leases = new HashSet<>();
    leases.add(command.getRevokeLease().getId());
    addLeases(command.getTxn(), leases);
    leases.remove(0L);
    if (leases.size() > MAX_LEASES) {
      return CompletableFuture.failedFuture(EtcdErrors.requestTooLarge());
    }
    for (long lease : leases) {
      checked = checked.thenCompose(_ -> checkKeys(store, call, lease, mustOwn, ByteString.EMPTY));
    }
    return checked;
  }

  static boolean mayUseAll(EtcdCall call) {
    return call.permit().permissions().mayWrite(KeyInterval.ALL);
  }

  /** Throws if the lease is another user's. */
  static void requireOwner(EtcdCall call, LeaseInfo lease) {
    if (!mayUseAll(call) && !lease.getOwner().isEmpty() && !lease.getOwner().equals(call.user())) {
      call.permit().audit().denied(call.permit().caller(), "lease", List.of());
      throw EtcdErrors.permissionDenied();
    }
  }

  /**
   * Whether the caller may see a lease of the page. One without an owner costs a read, unless the
   * caller may use all leases.
   */
  static CompletableFuture<Boolean> isListed(
      EtcdStore store, EtcdCall call, LeasePage page, int index) {
    boolean all = mayUseAll(call);
    String owner = index < page.getOwnersCount() ? page.getOwners(index) : "";
    return all || !owner.isEmpty()
        ? CompletableFuture.completedFuture(all || owner.equals(call.user()))
        : isOwn(store, call, page.getIds(index));
  }

  /** Whether the lease is the caller's own. Reads it. */
  static CompletableFuture<Boolean> isOwn(EtcdStore store, EtcdCall call, long lease) {
    return isOwn(store, call, GetLease.newBuilder().setId(lease).setKeys(true));
  }

  private static CompletableFuture<Boolean> isOwn(
      EtcdStore store, EtcdCall call, GetLease.Builder get) {
    return store
        .read(Query.newBuilder().setLease(get).build(), call.options())
        .thenCompose(answer -> {
          LeaseInfo page = answer.result().getLease();
          if (page.getGrantedSeconds() == 0 || !page.getOwner().isEmpty()) {
            return CompletableFuture.completedFuture(
                page.getGrantedSeconds() > 0 && page.getOwner().equals(call.user()));
          }
          boolean mayWrite =
              page.getKeysList().stream()
                  .map(KeyInterval::ofKey)
                  .allMatch(call.permit().permissions()::mayWrite);
          return mayWrite && page.getMore()
              ? isOwn(store, call, get.setAfterKey(page.getKeysList().getLast()))
              : CompletableFuture.completedFuture(mayWrite);
        });
  }

  private static void addLeases(TxnRequest txn, Set<Long> leases) {
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        leases.add(operation.getRequestPut().getLease());
        addLeases(operation.getRequestTxn(), leases);
      }
    }
  }

  private static CompletableFuture<Boolean> checkKeys(
      EtcdStore store, EtcdCall call, long lease, boolean mustOwn, ByteString afterKey) {
    GetLease.Builder get = GetLease.newBuilder().setId(lease).setKeys(true).setAfterKey(afterKey);
    return store
        .read(Query.newBuilder().setLease(get).build(), call.options())
        .thenCompose(answer -> {
          LeaseInfo page = answer.result().getLease();
          if (mustOwn) {
            requireOwner(call, page);
          }
          call.requireLeased(page.getKeysList(), call.permit().permissions()::mayWrite);
          return page.getMore()
              ? checkKeys(store, call, lease, mustOwn, page.getKeysList().getLast())
              : CompletableFuture.completedFuture(true);
        });
  }
}
