package dev.flotilla.balancer.lease;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GetLease;
import dev.flotilla.proto.mvcc.v1.LeaseInfo;
import dev.flotilla.proto.mvcc.v1.LeasePage;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Checks whether the caller (the user who sent a request) may use an etcd-style lease. A user who
 * may write all keys may use all leases. Other users can see, renew and revoke only the leases that
 * they own, which are those that they requested. A lease without a recorded owner counts as a
 * user's own if the user may write all its keys.
 *
 * <p>As in etcd, revoking a lease or attaching a key to it always requires write permission for all
 * its keys. Those keys are read before the command runs, so keys that are attached in between are
 * not checked.
 */
public final class LeasePermissions {
  /** The maximum number of leases in one command. Checking each lease costs a read. */
  private static final int MAX_LEASES = 256;

  /** The parts of a check that depend on the protocol: reading leases, and creating errors. */
  public interface Protocol {
    /** Reads linearizably, whatever the caller's permissions. */
    CompletableFuture<MvccAnswer.Read> read(Query query);

    RuntimeException denied();

    RuntimeException tooManyLeases();
  }

  private final Permit permit;
  private final int group;
  private final Protocol protocol;

  public LeasePermissions(Permit permit, int group, Protocol protocol) {
    this.permit = permit;
    this.group = group;
    this.protocol = protocol;
  }

  /**
   * Checks that the caller may use all leases of the command. The future fails otherwise.
   *
   * @param mustOwn whether another user's lease is rejected regardless of its keys
   */
  public CompletableFuture<?> check(Command command, boolean mustOwn) {
    CompletableFuture<?> checked = CompletableFuture.completedFuture(true);
    if (mayUseAll()) {
      return checked;
    }
    Set<Long> leases = new HashSet<>();
    leases.add(command.getRevokeLease().getId());
    addLeases(command.getTxn(), leases);
    leases.remove(0L);
    if (leases.size() > MAX_LEASES) {
      return CompletableFuture.failedFuture(protocol.tooManyLeases());
    }
    for (long lease : leases) {
      checked = checked.thenCompose(_ -> checkKeys(lease, mustOwn, ByteString.EMPTY));
    }
    return checked;
  }

  public boolean mayUseAll() {
    return permit.permissionsIn(group).mayWrite(KeyInterval.ALL);
  }

  /** Throws if the lease is another user's. */
  public void requireOwner(LeaseInfo lease) {
    if (!mayUseAll() && !lease.getOwner().isEmpty() && !isCaller(lease.getOwner())) {
      throw denied(List.of());
    }
  }

  /** Throws unless the caller has the given permission for all these keys of a lease. */
  public void requireKeys(List<ByteString> keys, Predicate<KeyInterval> isPermitted) {
    for (ByteString key : keys) {
      if (!isPermitted.test(KeyInterval.ofKey(key))) {
        throw denied(List.of(key));
      }
    }
  }

  /**
   * Returns whether the caller may see one lease in a page of a lease listing. Checking a lease
   * without an owner costs a read, unless the caller may use all leases.
   */
  public CompletableFuture<Boolean> isVisible(LeasePage page, int index) {
    boolean all = mayUseAll();
    String owner = index < page.getOwnersCount() ? page.getOwners(index) : "";
    return all || !owner.isEmpty()
        ? CompletableFuture.completedFuture(all || isCaller(owner))
        : isOwnedByCaller(page.getIds(index));
  }

  /** Reads the lease, and returns whether the caller owns it. */
  public CompletableFuture<Boolean> isOwnedByCaller(long lease) {
    return isOwnedByCaller(lease, ByteString.EMPTY);
  }

  private CompletableFuture<Boolean> isOwnedByCaller(long lease, ByteString afterKey) {
    return read(lease, afterKey)
        .thenCompose(page -> {
          // A granted TTL of 0 means that the lease does not exist.
          if (page.getGrantedSeconds() == 0 || !page.getOwner().isEmpty()) {
            return CompletableFuture.completedFuture(
                page.getGrantedSeconds() > 0 && isCaller(page.getOwner()));
          }
          boolean mayWrite =
              page.getKeysList().stream()
                  .map(KeyInterval::ofKey)
                  .allMatch(permit.permissionsIn(group)::mayWrite);
          return mayWrite && page.getMore()
              ? isOwnedByCaller(lease, page.getKeysList().getLast())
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

  private CompletableFuture<Boolean> checkKeys(long lease, boolean mustOwn, ByteString afterKey) {
    return read(lease, afterKey)
        .thenCompose(page -> {
          if (mustOwn) {
            requireOwner(page);
          }
          requireKeys(page.getKeysList(), permit.permissionsIn(group)::mayWrite);
          return page.getMore()
              ? checkKeys(lease, mustOwn, page.getKeysList().getLast())
              : CompletableFuture.completedFuture(true);
        });
  }

  private CompletableFuture<LeaseInfo> read(long lease, ByteString afterKey) {
    GetLease.Builder get = GetLease.newBuilder().setId(lease).setKeys(true).setAfterKey(afterKey);
    return protocol
        .read(Query.newBuilder().setLease(get).build())
        .thenApply(answer -> answer.result().getLease());
  }

  private boolean isCaller(String owner) {
    Principal principal = permit.caller().principal();
    return principal != null && owner.equals(principal.user());
  }

  private RuntimeException denied(List<ByteString> keys) {
    permit.audit().logDenial(permit.caller(), "lease", keys);
    return protocol.denied();
  }
}
