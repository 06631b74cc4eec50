package dev.flotilla.client.routing.request;

import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OpFailed;
import dev.flotilla.client.routing.request.KvRequest.Txn.Mode;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.proto.operation.TxnLimits;
import org.jspecify.annotations.Nullable;

/**
 * Validates a transaction before anything is sent. The limits of a single key and value are
 * settings of the groups, which check them.
 */
final class TxnValidation {
  private TxnValidation() {}

  /**
   * Returns a failure for the first operation that is invalid or exceeds a limit, or null if there
   * is none.
   */
  static @Nullable OpFailed refusal(KvRequest.Txn txn, int maxBytes) {
    int maxOps = txn.outcomeOnly() ? TxnLimits.MAX_OPS : TxnLimits.MAX_PUBLIC_OPS;
    if (txn.ops().size() > maxOps) {
      return refused(
          maxOps,
          FailureCode.TOO_LARGE,
          "the transaction has " + txn.ops().size() + " operations; the limit is " + maxOps);
    }
    long bytes = 0;
    for (int i = 0; i < txn.ops().size(); i++) {
      Command op = txn.ops().get(i);
      String fault = faultOf(op, txn.mode());
      if (fault != null) {
        return refused(i, FailureCode.BAD_REQUEST, fault);
      }
      bytes += CommandOperation.of(op).bytes(op);
      if (bytes > maxBytes) {
        return refused(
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

  private static @Nullable String faultOf(Command op, Mode mode) {
    CommandOperation operation = CommandOperation.of(op);
    if (!operation.fitsTransaction()) {
      return "a transaction cannot have the operation " + operation.text();
    }
    if (mode != Mode.QUEUED && mode != Mode.ORDERED && !operation.onlyReads()) {
      return "a read cannot have the operation " + operation.text();
    }
    if (operation.key(op).isEmpty()) {
      return "the key is empty";
    }
    return op.getPut().getRestoredRevision() != 0
        ? "a transaction cannot restore a revision"
        : null;
  }

  private static OpFailed refused(int op, FailureCode code, String message) {
    return new OpFailed(0, 0, op, KvAnswer.Failed.notApplied(0, 0, code, message));
  }
}
