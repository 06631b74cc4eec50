package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.operation.QuotaRules;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.QuotaGrowth;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Checks a whole transaction against full storage quotas at commit time. A group cannot check its
 * own operations in isolation, because the transaction may free as many bytes in another group. Net
 * growth is allowed only if the transaction merely renames keys, or if it removes a key and the
 * quota is not overfull (at 1.5 times its limit).
 */
final class TxnQuotaCheck {
  private TxnQuotaCheck() {}

  /** Returns whether any result has a report from {@link SubTransactionGrowth}. */
  static boolean hasGrowthReports(CommandResult response) {
    for (int op = 0; op < response.getResultsCount(); op++) {
      if (response.getResults(op).hasQuotaGrowth()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns a quota rejection, or else the response with the growth reports removed.
   *
   * @param response the results of all groups, in operation order
   */
  static CommandResult check(CommandResult response, boolean removesKey) {
    Map<ByteString, QuotaGrowth> sums = new HashMap<>();
    CommandResult.Builder accepted = response.toBuilder();
    for (CommandResult.Builder result : accepted.getResultsBuilderList()) {
      if (result.hasQuotaGrowth()) {
        sums.merge(result.getQuotaGrowth().getPrefix(), result.getQuotaGrowth(), QuotaRules::sum);
        result.clearQuotaGrowth();
      }
    }
    for (int op = 0; op < response.getResultsCount(); op++) {
      QuotaGrowth growth = response.getResults(op).getQuotaGrowth();
      if (QuotaRules.addsBytes(growth)
          && !isAllowed(Objects.requireNonNull(sums.get(growth.getPrefix())), removesKey)) {
        return QuotaLimits.refusal(growth.getPrefix()).toBuilder().setFailedOp(op).build();
      }
    }
    return accepted.build();
  }

  private static boolean isAllowed(QuotaGrowth sum, boolean removesKey) {
    return !QuotaRules.addsBytes(sum)
        || QuotaRules.onlyRenames(sum)
        || (removesKey && !sum.getOverfull());
  }
}
