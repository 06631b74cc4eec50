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

  static boolean permits(Permissions may, KvRequest request) {
    return switch (request) {
      case KvRequest.Get get -> may.mayRead(key(get.key()));
      case KvRequest.Put put -> mayChange(may, put.key(), isConditional(put.precondition()));
      case KvRequest.Delete delete ->
          mayChange(
              may, delete.key(), delete.returnValue() || isConditional(delete.precondition()));
      case KvRequest.Touch touch ->
          mayChange(may, touch.key(), touch.returnValue() || isConditional(touch.precondition()));
      case KvRequest.Add add -> mayChange(may, add.key(), true);
      case KvRequest.Scan scan -> may.mayRead(scan.range());
      case KvRequest.Probe _ -> may.includes(Level.OBSERVE);
    };
  }

  private static boolean mayChange(Permissions may, byte[] key, boolean reads) {
    ByteString name = key(key);
    return may.mayWrite(name) && (!reads || may.mayRead(name));
  }

  private static boolean isConditional(Precondition precondition) {
    return !(precondition instanceof Precondition.None);
  }

  private static ByteString key(byte[] key) {
    return UnsafeByteOperations.unsafeWrap(key);
  }

  static boolean permits(Permissions may, MvccRequest request) {
    return switch (request) {
      case MvccRequest.Execute execute -> permits(may, execute.command());
      case MvccRequest.Read read -> permits(may, read.query());
    };
  }

  private static boolean permits(Permissions may, Command command) {
    return switch (command.getOpCase()) {
      case TXN -> permits(may, command.getTxn());
      case COMPACT -> may.includes(Level.OPERATE);
      // A lease's keys must be read from the group, so LeaseRights checks them.
      case GRANT_LEASE, REVOKE_LEASE, RENEW_LEASES -> may.includes(Level.USER);
      case CONFIGURE, TICK, OP_NOT_SET -> false;
    };
  }

  private static boolean permits(Permissions may, Query query) {
    return switch (query.getOpCase()) {
      case RANGE -> mayRead(may, query.getRange().getKey(), query.getRange().getRangeEnd());
      case TXN -> permits(may, query.getTxn());
      // History is read once for all watches; each watch is checked for its own keys.
      case EVENTS -> may.includes(Level.ADMIN);
      case LEASE, LEASES, STATE -> may.includes(Level.USER);
      case OP_NOT_SET -> false;
    };
  }

  /** Checks both branches, so that a refusal does not reveal the result of the comparison. */
  private static boolean permits(Permissions may, TxnRequest txn) {
    for (Compare compare : txn.getCompareList()) {
      if (!mayRead(may, compare.getKey(), compare.getRangeEnd())) {
        return false;
      }
    }
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        if (!permits(may, operation)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean permits(Permissions may, RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE ->
          mayRead(
              may, operation.getRequestRange().getKey(), operation.getRequestRange().getRangeEnd());
      case REQUEST_PUT -> permits(may, operation.getRequestPut());
      case REQUEST_DELETE_RANGE -> permits(may, operation.getRequestDeleteRange());
      case REQUEST_TXN -> permits(may, operation.getRequestTxn());
      case REQUEST_NOT_SET -> true; // the group refuses it
    };
  }

  private static boolean permits(Permissions may, PutRequest put) {
    boolean reads = put.getPrevKv() || put.getIgnoreValue() || put.getIgnoreLease();
    return may.mayWrite(put.getKey()) && (!reads || may.mayRead(put.getKey()));
  }

  private static boolean permits(Permissions may, DeleteRangeRequest delete) {
    KeyInterval keys = KeyInterval.of(delete.getKey(), delete.getRangeEnd());
    return may.mayWrite(keys) && (!delete.getPrevKv() || may.mayRead(keys));
  }

  private static boolean mayRead(Permissions may, ByteString key, ByteString rangeEnd) {
    return may.mayRead(KeyInterval.of(key, rangeEnd));
  }
}
