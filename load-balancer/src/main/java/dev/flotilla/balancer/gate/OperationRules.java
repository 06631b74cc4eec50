package dev.flotilla.balancer.gate;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.KvRequest.Precondition;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.Query;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.range.KeyInterval;
import java.util.List;

/**
 * The permissions that each operation requires. A write also requires read permission if its result
 * reveals the key's state, through a condition, an old value or a sum.
 */
final class OperationRules {
  private OperationRules() {}

  static boolean permits(Permissions granted, KvRequest request) {
    return switch (request) {
      case KvRequest.Get get -> granted.mayRead(key(get.key()));
      case KvRequest.Put put -> mayChange(granted, put.key(), isConditional(put.precondition()));
      case KvRequest.Delete delete ->
          mayChange(
              granted, delete.key(), delete.returnValue() || isConditional(delete.precondition()));
      case KvRequest.Touch touch ->
          mayChange(
              granted, touch.key(), touch.returnValue() || isConditional(touch.precondition()));
      case KvRequest.Add add -> mayChange(granted, add.key(), true);
      case KvRequest.Scan scan -> granted.mayRead(scan.range());
      case KvRequest.Probe _ -> granted.includes(Level.OBSERVE);
    };
  }

  private static boolean mayChange(Permissions granted, byte[] key, boolean reads) {
    ByteString name = key(key);
    return granted.mayWrite(name) && (!reads || granted.mayRead(name));
  }

  private static boolean isConditional(Precondition precondition) {
    return !(precondition instanceof Precondition.None);
  }

  private static ByteString key(byte[] key) {
    return UnsafeByteOperations.unsafeWrap(key);
  }

  static boolean permits(Permissions granted, MvccRequest request) {
    return switch (request) {
      case MvccRequest.Execute execute -> permits(granted, execute.command());
      case MvccRequest.Read read -> permits(granted, read.query());
    };
  }

  private static boolean permits(Permissions granted, Command command) {
    return switch (command.getOpCase()) {
      case TXN -> permits(granted, command.getTxn());
      case COMPACT -> granted.includes(Level.OPERATE);
      // A lease's keys must be read from the group, so LeaseRights checks them.
      case GRANT_LEASE, REVOKE_LEASE, RENEW_LEASES -> granted.includes(Level.USER);
      case CONFIGURE, TICK, OP_NOT_SET -> false;
    };
  }

  private static boolean permits(Permissions granted, Query query) {
    return switch (query.getOpCase()) {
      case RANGE -> mayRead(granted, query.getRange().getKey(), query.getRange().getRangeEnd());
      case TXN -> permits(granted, query.getTxn());
      // History is read once for all watches; each watch is checked for its own keys.
      case EVENTS -> granted.includes(Level.ADMIN);
      case LEASE, LEASES, STATE -> granted.includes(Level.USER);
      case OP_NOT_SET -> false;
    };
  }

  /** Checks both branches, so that a refusal does not reveal the result of the comparison. */
  private static boolean permits(Permissions granted, TxnRequest txn) {
    for (Compare compare : txn.getCompareList()) {
      if (!mayRead(granted, compare.getKey(), compare.getRangeEnd())) {
        return false;
      }
    }
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        if (!permits(granted, operation)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean permits(Permissions granted, RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE ->
          mayRead(
              granted,
              operation.getRequestRange().getKey(),
              operation.getRequestRange().getRangeEnd());
      case REQUEST_PUT -> permits(granted, operation.getRequestPut());
      case REQUEST_DELETE_RANGE -> permits(granted, operation.getRequestDeleteRange());
      case REQUEST_TXN -> permits(granted, operation.getRequestTxn());
      case REQUEST_NOT_SET -> true; // the group refuses it
    };
  }

  private static boolean permits(Permissions granted, PutRequest put) {
    boolean reads = put.getPrevKv() || put.getIgnoreValue() || put.getIgnoreLease();
    return granted.mayWrite(put.getKey()) && (!reads || granted.mayRead(put.getKey()));
  }

  private static boolean permits(Permissions granted, DeleteRangeRequest delete) {
    KeyInterval keys = KeyInterval.of(delete.getKey(), delete.getRangeEnd());
    return granted.mayWrite(keys) && (!delete.getPrevKv() || granted.mayRead(keys));
  }

  private static boolean mayRead(Permissions granted, ByteString key, ByteString rangeEnd) {
    return granted.mayRead(KeyInterval.of(key, rangeEnd));
  }
}
