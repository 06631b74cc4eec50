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
 * Applies admission control to a transaction as a whole. Each operation is checked, rate-limited
 * and audited as it would be alone, but none is charged or audited as executed until all have
 * passed the checks.
 */
record TxnAdmission(Gate gate, Caller caller, KvRequest.Txn txn) {

  /** Returns the rejection, or null if the transaction may be sent. */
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

  /**
   * Writes a separate audit line for each operation, because a single line lists only a limited
   * number of keys.
   */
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
