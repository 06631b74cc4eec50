package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OpFailed;
import dev.flotilla.client.routing.request.KvRequest.Txn.Mode;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Command;
import org.jspecify.annotations.Nullable;

/**
 * Validates a transaction before anything is sent. The size of each key and value is checked later,
 * by its Raft group.
 */
final class TxnValidation {
  private TxnValidation() {}

  /** Returns a failure for the first operation that is invalid or exceeds a limit, or null. */
  static @Nullable OpFailed validate(KvRequest.Txn txn, int maxBytes) {
    // An outcome-only transaction stores no results for retries, so it may have more operations.
    int maxOps = txn.outcomeOnly() ? TxnLimits.MAX_OPS : TxnLimits.MAX_PUBLIC_OPS;
    if (txn.ops().size() > maxOps) {
      return opFailed(
          maxOps,
          FailureCode.TOO_LARGE,
          "the transaction has " + txn.ops().size() + " operations; the limit is " + maxOps);
    }
    long bytes = 0;
    for (int i = 0; i < txn.ops().size(); i++) {
      Command op = txn.ops().get(i);
      String error = errorOf(op, txn.mode());
      if (error != null) {
        return opFailed(i, FailureCode.BAD_REQUEST, error);
      }
      bytes += CommandOperation.of(op).bytes(op);
      if (bytes > maxBytes) {
        return opFailed(
            i,
            FailureCode.TOO_LARGE,
            "the keys and values up to this operation have "
                + bytes
                + " bytes; the limit of a transaction is "
                + maxBytes);
      }
    }
    return null;
  }

  private static @Nullable String errorOf(Command op, Mode mode) {
    CommandOperation operation = CommandOperation.of(op);
    if (!operation.isAllowedInTransaction()) {
      return "a transaction cannot have the operation " + operation.label();
    }
    // Only these two modes allow writes.
    if (mode != Mode.QUEUED && mode != Mode.ORDERED && !operation.isReadOnly()) {
      return "a read cannot have the operation " + operation.label();
    }
    if (operation.key(op).isEmpty()) {
      return "the key is empty";
    }
    return op.getPut().getRestoredRevision() != 0
        ? "a transaction cannot restore a revision"
        : null;
  }

  /** Returns a failure whose group id and term are 0, because no group was contacted. */
  private static OpFailed opFailed(int op, FailureCode code, String message) {
    return new OpFailed(0, 0, op, KvAnswer.Failed.notApplied(0, 0, code, message));
  }
}
