package dev.flotilla.balancer.etcd;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.range.KeyInterval;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Revoking a lease or attaching a key to it requires write permission for all its keys, as in etcd.
 * The check runs before the command, so it misses keys attached in between.
 */
final class LeaseRights {
  /** Each lease of a command costs a read. */
  private static final int MAX_LEASES = 256;

  private LeaseRights() {}

  static CompletableFuture<?> check(EtcdStore store, EtcdCall call, Command command) {
    CompletableFuture<?> checked = CompletableFuture.completedFuture(true);
    if (call.permit().permissions().mayWrite(KeyInterval.ALL)) {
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
      checked = checked.thenCompose(_ -> checkKeys(store, call, lease, ByteString.EMPTY));
    }
    return checked;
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
      EtcdStore store, EtcdCall call, long lease, ByteString afterKey) {
    GetLease.Builder get = GetLease.newBuilder().setId(lease).setKeys(true).setAfterKey(afterKey);
    return store
        .read(Query.newBuilder().setLease(get).build(), call.options())
        .thenCompose(answer -> {
          LeaseInfo page = answer.result().getLease();
          call.requireLeased(page.getKeysList(), call.permit().permissions()::mayWrite);
          return page.getMore()
              ? checkKeys(store, call, lease, page.getKeysList().getLast())
              : CompletableFuture.completedFuture(true);
        });
  }
}
