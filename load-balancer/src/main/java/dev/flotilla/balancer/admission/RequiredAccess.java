package dev.flotilla.balancer.admission;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.KeyRangeAccess;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The permissions that a request needs, and its description for the audit log. A write also needs
 * read permission if its result reveals the key's state, through a condition, an old value or a
 * counter's sum.
 *
 * @param name the operation's name, such as {@code put}, {@code txn} or {@code grant_lease}
 * @param uses the keys and ranges that the request reads or writes
 */
record RequiredAccess(String name, Privilege privilege, List<KeyRangeAccess> uses) {
  boolean isPermitted(Permissions granted) {
    for (KeyRangeAccess use : uses) {
      if ((use.reads() && !granted.mayRead(use.keys()))
          || (use.writes() && !granted.mayWrite(use.keys()))) {
        return false;
      }
    }
    // Mass deletion (by database, prefix or range) is a separate permission.
    return granted.includes(privilege) && (granted.mayMassDelete() || deletedRanges().isEmpty());
  }

  /** The ranges that the request deletes. No other write covers more than one key. */
  List<KeyInterval> deletedRanges() {
    return uses.stream()
        .filter(KeyRangeAccess::writes)
        .map(KeyRangeAccess::keys)
        .filter(keys -> !keys.isOneKey() && !keys.isEmpty())
        .toList();
  }

  /** Returns whether any branch has a range delete, without copying keys. */
  static boolean hasRangeDelete(TxnRequest txn) {
    return hasRangeDelete(txn.getSuccessList()) || hasRangeDelete(txn.getFailureList());
  }

  private static boolean hasRangeDelete(List<RequestOp> branch) {
    for (RequestOp operation : branch) {
      if (!operation.getRequestDeleteRange().getRangeEnd().isEmpty()
          || (operation.hasRequestTxn() && hasRangeDelete(operation.getRequestTxn()))) {
        return true;
      }
    }
    return false;
  }

  /** Explains why access is denied, mentioning only keys that the caller has sent. */
  String denialMessage(Permissions granted, Caller caller) {
    Principal principal = caller.principal();
    String who = principal == null ? "the caller" : principal.user();
    for (KeyRangeAccess use : uses) {
      boolean unwritable = use.writes() && !granted.mayWrite(use.keys());
      if (unwritable || (use.reads() && !granted.mayRead(use.keys()))) {
        return "permission denied: %s outside the prefixes that %s may %s"
            .formatted(describeKeys(use.keys()), who, unwritable ? "write" : "read");
      }
    }
    return granted.includes(privilege)
        ? "permission denied: a role of " + who + " is denied mass deletion"
        : "permission denied: this needs the level " + name(privilege);
  }

  private static String describeKeys(KeyInterval keys) {
    if (keys.covers(KeyInterval.ofPrefix(ByteString.EMPTY))) {
      return "a request for all keys reaches";
    }
    String text = Refusals.printable(keys.start());
    return keys.isOneKey() ? "the key '" + text + "' is" : "the keys from '" + text + "' on reach";
  }

  /** The start key of each comparison and operation. */
  List<ByteString> keys() {
    return uses.stream().map(use -> use.keys().start()).toList();
  }

  static RequiredAccess watch(KeyInterval keys) {
    return new RequiredAccess("watch", Privilege.USER, read(keys));
  }

  /** Returns the access that a report on the storage used by the given ranges requires. */
  static RequiredAccess sizes(List<KeyInterval> ranges) {
    List<KeyRangeAccess> uses =
        ranges.stream()
            .map(keys -> new KeyRangeAccess(keys, /* reads= */ true, /* writes= */ false))
            .toList();
    return new RequiredAccess("sizes", Privilege.USER, uses);
  }

  /** Returns the access that downloading a snapshot of an etcd group requires. */
  static RequiredAccess snapshot() {
    return new RequiredAccess("snapshot", Privilege.OPERATE, read(KeyInterval.ALL));
  }

  static RequiredAccess delete(KeyInterval keys, boolean reads) {
    return new RequiredAccess(
        "delete_prefix",
        Privilege.USER,
        List.of(new KeyRangeAccess(keys, reads, /* writes= */ true)));
  }

  /** Returns the access that a request on sharded keys requires. */
  static RequiredAccess of(KvRequest request) {
    Privilege privilege =
        request instanceof KvRequest.WriteProbe ? Privilege.OBSERVE : Privilege.USER;
    return new RequiredAccess(request.op().text(), privilege, request.keyAccesses());
  }

  /** Returns the access that one operation of a transaction over sharded keys requires. */
  static RequiredAccess ofTransaction(dev.flotilla.proto.kv.v1.Command op) {
    CommandOperation operation = CommandOperation.of(op);
    return new RequiredAccess(
        "txn " + operation.label(), Privilege.USER, operation.keyAccesses(op));
  }

  private static List<KeyRangeAccess> read(KeyInterval keys) {
    return List.of(new KeyRangeAccess(keys, /* reads= */ true, /* writes= */ false));
  }

  /**
   * Returns the access that a request to an etcd group requires.
   *
   * @throws IllegalArgumentException if the request is internal, so that no client can make it
   */
  static RequiredAccess of(MvccRequest request) {
    List<KeyRangeAccess> uses = new ArrayList<>();
    return switch (request) {
      case MvccRequest.Execute(_, Command command) -> {
        addKeyUses(command.getTxn(), uses);
        for (Event change : command.getCopyKeys().getChangesList()) {
          KeyInterval key = KeyInterval.ofKey(change.getKv().getKey());
          uses.add(new KeyRangeAccess(key, /* reads= */ true, /* writes= */ true));
        }
        yield new RequiredAccess(name(command.getOpCase()), privilege(command), uses);
      }
      case MvccRequest.Read(_, Query query, _, _, _) -> {
        if (query.hasRange()) {
          uses.add(use(query.getRange()));
        }
        addKeyUses(query.getTxn(), uses);
        yield new RequiredAccess(name(query.getOpCase()), privilege(query), uses);
      }
    };
  }

  private static String name(Enum<?> operation) {
    return operation.name().toLowerCase(Locale.ROOT);
  }

  private static Privilege privilege(Command command) {
    return switch (command.getOpCase()) {
      // Using a lease may also need permission for its attached keys. The request does not list
      // those, so LeasePermissions reads and checks them.
      case TXN, GRANT_LEASE, REVOKE_LEASE, RENEW_LEASES -> Privilege.USER;
      case COMPACT -> Privilege.OPERATE;
      case RAISE_REVISION, COPY_KEYS -> Privilege.ADMIN;
      case CONFIGURE, TICK, OP_NOT_SET -> throw new IllegalArgumentException("an internal command");
    };
  }

  private static Privilege privilege(Query query) {
    return switch (query.getOpCase()) {
      // STATE returns the store's statistics, such as its key count and size.
      case RANGE, TXN, LEASE, LEASES, STATE -> Privilege.USER;
      // EVENTS reads the change history of all keys. A client's watch does not need this privilege:
      // the balancer reads the history for it, and watch() covers only the watched keys.
      case EVENTS -> Privilege.ADMIN;
      case OP_NOT_SET -> throw new IllegalArgumentException("an empty query");
    };
  }

  /** Adds both branches, so that a refusal does not reveal the result of the comparison. */
  static void addKeyUses(TxnRequest txn, List<KeyRangeAccess> uses) {
    for (Compare compare : txn.getCompareList()) {
      uses.add(
          new KeyRangeAccess(
              KeyInterval.of(compare.getKey(), compare.getRangeEnd()),
              /* reads= */ true,
              /* writes= */ false));
    }
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        switch (operation.getRequestCase()) {
          case REQUEST_RANGE -> uses.add(use(operation.getRequestRange()));
          case REQUEST_PUT -> uses.add(use(operation.getRequestPut()));
          case REQUEST_DELETE_RANGE -> uses.add(use(operation.getRequestDeleteRange()));
          case REQUEST_TXN -> addKeyUses(operation.getRequestTxn(), uses);
          case REQUEST_NOT_SET -> {} // the group rejects an empty operation
        }
      }
    }
  }

  private static KeyRangeAccess use(RangeRequest range) {
    return new KeyRangeAccess(
        KeyInterval.of(range.getKey(), range.getRangeEnd()),
        /* reads= */ true,
        /* writes= */ false);
  }

  private static KeyRangeAccess use(PutRequest put) {
    boolean reads = put.getPrevKv() || put.getIgnoreValue() || put.getIgnoreLease();
    return new KeyRangeAccess(KeyInterval.ofKey(put.getKey()), reads, /* writes= */ true);
  }

  private static KeyRangeAccess use(DeleteRangeRequest delete) {
    return new KeyRangeAccess(
        KeyInterval.of(delete.getKey(), delete.getRangeEnd()),
        delete.getPrevKv(),
        /* writes= */ true);
  }
}
