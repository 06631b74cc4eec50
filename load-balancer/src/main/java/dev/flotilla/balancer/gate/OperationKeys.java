package dev.flotilla.balancer.gate;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.MvccRequest;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Extracts an operation's name and keys for the audit log. */
final class OperationKeys {
  private OperationKeys() {}

  static List<ByteString> of(KvRequest request) {
    return switch (request) {
      case KvRequest.Get get -> one(get.key());
      case KvRequest.Put put -> one(put.key());
      case KvRequest.Delete delete -> one(delete.key());
      case KvRequest.Add add -> one(add.key());
      case KvRequest.Scan scan -> List.of(scan.range().start());
      case KvRequest.Touch touch -> one(touch.key());
      case KvRequest.Probe _ -> List.of();
    };
  }

  private static List<ByteString> one(byte[] key) {
    return List.of(UnsafeByteOperations.unsafeWrap(key));
  }

  /** As in {@code txn} or {@code grant_lease}. */
  static String name(MvccRequest request) {
    Enum<?> operation =
        switch (request) {
          case MvccRequest.Execute execute -> execute.command().getOpCase();
          case MvccRequest.Read read -> read.query().getOpCase();
        };
    return operation.name().toLowerCase(Locale.ROOT);
  }

  /** The start key of each comparison and operation. */
  static List<ByteString> of(MvccRequest request) {
    List<ByteString> keys = new ArrayList<>();
    switch (request) {
      case MvccRequest.Execute execute -> add(execute.command().getTxn(), keys);
      case MvccRequest.Read read -> {
        if (read.query().hasRange()) {
          keys.add(read.query().getRange().getKey());
        }
        add(read.query().getTxn(), keys);
      }
    }
    return keys;
  }

  private static void add(TxnRequest txn, List<ByteString> keys) {
    txn.getCompareList().forEach(compare -> keys.add(compare.getKey()));
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp operation : branch) {
        switch (operation.getRequestCase()) {
          case REQUEST_RANGE -> keys.add(operation.getRequestRange().getKey());
          case REQUEST_PUT -> keys.add(operation.getRequestPut().getKey());
          case REQUEST_DELETE_RANGE -> keys.add(operation.getRequestDeleteRange().getKey());
          case REQUEST_TXN -> add(operation.getRequestTxn(), keys);
          case REQUEST_NOT_SET -> {}
        }
      }
    }
  }
}
