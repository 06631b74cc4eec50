package dev.flotilla.balancer.gate;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.operation.CommandOperation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Admits a transaction as a whole. Each operation is checked, counted and logged as it would be
 * alone, but none is counted or logged as executed until all have passed the checks.
 */
record TxnAdmission(Gate gate, Caller caller, KvRequest.Txn txn) {

  /** Returns the refusal, or null if it may be sent. */
  @Nullable KvAnswer decide() {
    KvAnswer.OpFailed invalid = gate.checkOperations(txn);
    if (invalid != null) {
      return invalid;
    }
    if (gate.access().rules().isOpen() && !gate.audit().wants(txn.writes())) {
      return null;
    }
    Permissions granted = caller.permissions(gate.access().rules());
    List<RequiredAccess> needed = txn.ops().stream().map(RequiredAccess::ofTransaction).toList();
    for (int i = 0; i < needed.size(); i++) {
      RequiredAccess operation = needed.get(i);
      if (!operation.isPermitted(granted)) {
        gate.audit().denied(caller, operation.name(), operation.keys());
        return new KvAnswer.OpFailed(
            0, 0, i, Gate.refused(FailureCode.FORBIDDEN, operation.denial(granted, caller)));
      }
    }
    KvAnswer.Failed tooFast = caller.count(granted, Math.max(1, needed.size()));
    return tooFast != null ? tooFast : audit(needed);
  }

  /** A line for each operation, because one line names only some of its keys. */
  private KvAnswer.@Nullable Failed audit(List<RequiredAccess> needed) {
    AuditTrail audit = gate.audit();
    for (int i = 0; i < needed.size(); i++) {
      Command op = txn.ops().get(i);
      if (audit.wants(!CommandOperation.of(op).onlyReads())
          && !audit.operation(caller, needed.get(i).name(), needed.get(i).keys())) {
        return Gate.unaudited();
      }
    }
    return null;
  }
}
