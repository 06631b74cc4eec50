package dev.flotilla.balancer.admission;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies admission control to a transaction as a whole. Each operation is checked, rate-limited
 * and audited as it would be alone, but none is charged or audited as executed until all have
 * passed the checks.
 */
record TxnAdmission(AdmissionControl admission, Caller caller, KvRequest.Txn txn) {

  /** Returns the rejection, or null if the transaction may be sent. */
  @Nullable KvAnswer authorize() {
    KvAnswer.OpFailed invalid = admission.checkOperations(txn);
    if (invalid != null) {
      return invalid;
    }
    if (admission.access().rules().isAuthDisabled()
        && !admission.audit().logsOperations(txn.writes())) {
      return null;
    }
    Permissions granted = caller.permissions(admission.access().rules());
    List<RequiredAccess> needed = txn.ops().stream().map(RequiredAccess::ofTransaction).toList();
    for (int i = 0; i < needed.size(); i++) {
      RequiredAccess operation = needed.get(i);
      if (!operation.isPermitted(granted)) {
        admission.audit().logDenial(caller, operation.name(), operation.keys());
        // The group and term are 0, because the transaction has not reached any group.
        return new KvAnswer.OpFailed(
            0,
            0,
            i,
            AdmissionControl.refused(
                FailureCode.FORBIDDEN, operation.denialMessage(granted, caller)));
      }
    }
    KvAnswer.Failed rateLimitError = caller.chargeRateLimit(granted, Math.max(1, needed.size()));
    return rateLimitError != null ? rateLimitError : audit(needed);
  }

  /** Writes an audit line for each operation, because one line lists only so many keys. */
  private KvAnswer.@Nullable Failed audit(List<RequiredAccess> needed) {
    AuditTrail audit = admission.audit();
    for (int i = 0; i < needed.size(); i++) {
      Command op = txn.ops().get(i);
      if (audit.logsOperations(!CommandOperation.of(op).isReadOnly())
          && !audit.logOperation(caller, needed.get(i).name(), needed.get(i).keys())) {
        return AdmissionControl.auditFailure();
      }
    }
    return null;
  }
}
