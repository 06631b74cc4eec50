package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.RequestOp.RequestCase;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Validates both branches of an etcd-style transaction without reading the store. */
final class TxnCheck {
  private TxnCheck() {}

  /**
   * Validates a transaction.
   *
   * @param maxOperations the maximum length of each list of comparisons or operations. A nested
   *     transaction's limit is reduced by its parent's longest list
   * @throws RefusedException for the first violation found
   */
  static void check(TxnRequest txn, int maxOperations) {
    checkOperations(txn, maxOperations);
    Writes.of(txn.getSuccessList());
    Writes.of(txn.getFailureList());
  }

  static boolean isReadOnly(TxnRequest txn) {
    return !contains(txn, EnumSet.of(RequestCase.REQUEST_PUT, RequestCase.REQUEST_DELETE_RANGE));
  }

  static boolean containsPut(TxnRequest txn) {
    return contains(txn, EnumSet.of(RequestCase.REQUEST_PUT));
  }

  private static boolean contains(TxnRequest txn, Set<RequestCase> kinds) {
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        if (kinds.contains(operation.getRequestCase())
            || (operation.hasRequestTxn() && contains(operation.getRequestTxn(), kinds))) {
          return true;
        }
      }
    }
    return false;
  }

  private static void checkOperations(TxnRequest txn, int maxOperations) {
    int longest =
        Math.max(txn.getCompareCount(), Math.max(txn.getSuccessCount(), txn.getFailureCount()));
    if (longest > maxOperations) {
      throw new RefusedException(Status.STATUS_TOO_MANY_OPERATIONS);
    }
    for (Compare compare : txn.getCompareList()) {
      requireKey(compare.getKey());
    }
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        switch (operation.getRequestCase()) {
          case REQUEST_RANGE -> requireKey(operation.getRequestRange().getKey());
          case REQUEST_PUT -> checkPut(operation.getRequestPut());
          case REQUEST_DELETE_RANGE -> requireKey(operation.getRequestDeleteRange().getKey());
          case REQUEST_TXN -> checkOperations(operation.getRequestTxn(), maxOperations - longest);
          case REQUEST_NOT_SET -> throw new RefusedException(Status.STATUS_KEY_NOT_FOUND);
        }
      }
    }
  }

  private static void checkPut(PutRequest put) {
    requireKey(put.getKey());
    if (put.getIgnoreValue() && !put.getValue().isEmpty()) {
      throw new RefusedException(Status.STATUS_VALUE_PROVIDED);
    }
    if (put.getIgnoreLease() && put.getLease() != 0) {
      throw new RefusedException(Status.STATUS_LEASE_PROVIDED);
    }
  }

  private static void requireKey(ByteString key) {
    if (key.isEmpty()) {
      throw new RefusedException(Status.STATUS_KEY_MISSING);
    }
  }

  /**
   * The write set of a list of operations. A key must not be put twice, or both put and deleted. A
   * nested transaction may put a key in both branches, because only one of them is taken.
   */
  private record Writes(Set<ByteString> puts, List<KeyInterval> deletes) {

    static Writes of(List<RequestOp> operations) {
      Writes writes = new Writes(new HashSet<>(), new ArrayList<>());
      for (RequestOp operation : operations) {
        if (operation.hasRequestDeleteRange()) {
          writes.addDelete(operation.getRequestDeleteRange());
        }
      }
      for (RequestOp operation : operations) {
        if (operation.hasRequestTxn()) {
          writes.addNested(operation.getRequestTxn());
        }
      }
      for (RequestOp operation : operations) {
        if (operation.hasRequestPut()) {
          writes.addPuts(Set.of(operation.getRequestPut().getKey()));
        }
      }
      return writes;
    }

    /**
     * Adds a delete, unless its range has no upper bound. etcd's clients replace all keys by
     * combining an unbounded delete with puts, so those must not be rejected as conflicting.
     */
    private void addDelete(DeleteRangeRequest delete) {
      KeyInterval interval = KeyInterval.of(delete.getKey(), delete.getRangeEnd());
      if (interval.end() != null) {
        deletes.add(interval);
      }
    }

    private void addNested(TxnRequest txn) {
      Writes success = of(txn.getSuccessList());
      Writes failure = of(txn.getFailureList());
      Set<ByteString> either = new HashSet<>(success.puts);
      either.addAll(failure.puts);
      addPuts(either);
      deletes.addAll(success.deletes);
      deletes.addAll(failure.deletes);
    }

    private void addPuts(Set<ByteString> keys) {
      for (ByteString key : keys) {
        if (!puts.add(key) || isDeleted(key)) {
          throw new RefusedException(Status.STATUS_DUPLICATE_KEY);
        }
      }
    }

    private boolean isDeleted(ByteString key) {
      for (KeyInterval delete : deletes) {
        if (delete.contains(key)) {
          return true;
        }
      }
      return false;
    }
  }
}
