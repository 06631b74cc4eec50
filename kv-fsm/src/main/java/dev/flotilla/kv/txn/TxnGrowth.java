package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.QuotaGrowth;
import dev.flotilla.proto.operation.QuotaLimits;
import dev.flotilla.proto.operation.QuotaRules;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Judges a whole transaction under full quotas, when it commits. One group cannot judge its own
 * part, because the transaction may free as many bytes in another.
 */
final class TxnGrowth {
  private TxnGrowth() {}

  /** Whether some part has written under a full quota. */
  static boolean isReported(CommandResult answer) {
    for (int op = 0; op < answer.getResultsCount(); op++) {
      if (answer.getResults(op).hasQuotaGrowth()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the refusal of a quota, or else the answer without the reports of growth.
   *
   * @param answer has the results of all parts, in the transaction's order
   */
  static CommandResult judge(CommandResult answer, boolean removesKey) {
    Map<ByteString, QuotaGrowth> sums = new HashMap<>();
    CommandResult.Builder accepted = answer.toBuilder();
    for (CommandResult.Builder result : accepted.getResultsBuilderList()) {
      if (result.hasQuotaGrowth()) {
        sums.merge(result.getQuotaGrowth().getPrefix(), result.getQuotaGrowth(), QuotaRules::sum);
        result.clearQuotaGrowth();
      }
    }
    for (int op = 0; op < answer.getResultsCount(); op++) {
      QuotaGrowth growth = answer.getResults(op).getQuotaGrowth();
      if (QuotaRules.addsBytes(growth)
          && !passes(Objects.requireNonNull(sums.get(growth.getPrefix())), removesKey)) {
        return QuotaLimits.refusal(growth.getPrefix()).toBuilder().setFailedOp(op).build();
      }
    }
    return accepted.build();
  }

  private static boolean passes(QuotaGrowth sum, boolean removesKey) {
    return !QuotaRules.addsBytes(sum)
        || QuotaRules.onlyRenames(sum)
        || (removesKey && !sum.getOverfull());
  }
}
