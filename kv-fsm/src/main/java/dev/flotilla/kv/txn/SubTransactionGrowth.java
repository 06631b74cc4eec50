package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.operation.QuotaRules;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.PendingWrite;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.QuotaGrowth;
import dev.flotilla.proto.kv.v1.QuotaRule;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sums the bytes that a {@link SubTransaction} adds under storage quotas that are full.
 *
 * <p>The transaction may free as many bytes in another group. So if possible, the growth is only
 * reported in the results, for {@link TxnQuotaCheck}. That requires feature level 7 and a commit
 * that stores all results ({@code keepsResults}). Any other subtransaction is checked in isolation.
 */
final class SubTransactionGrowth {
  /** The growth under one quota, and the index of the operation whose result carries it. */
  private record Report(int op, QuotaGrowth growth) {
    /** Combines two reports. Prefers an operation that adds bytes, as a rejection will name it. */
    Report plus(Report next) {
      return new Report(
          QuotaRules.addsBytes(growth) ? op : next.op, QuotaRules.sum(growth, next.growth));
    }
  }

  private final boolean keepsResults;
  private final Map<ByteString, Report> reports = new LinkedHashMap<>();

  /** The first operation that adds bytes under each full quota, by prefix, in operation order. */
  private final Map<ByteString, Integer> firstGrowing = new LinkedHashMap<>();

  private final Map<ByteString, Long> addedBytes = new HashMap<>();

  SubTransactionGrowth(boolean keepsResults) {
    this.keepsResults = keepsResults;
  }

  /**
   * Adds the effect of a write on one key.
   *
   * @param op the index of an operation that writes the key
   * @param before the key's old record, or null if the key is absent or has expired
   */
  void add(
      int op, QuotaRule rule, byte[] recordKey, @Nullable DataRecord before, PendingWrite write) {
    ByteString prefix = rule.getPrefix();
    // Both flags were introduced with feature level 7, so either shows that the cluster has reached
    // that level.
    boolean supportsGrowthReports = rule.getExactSizes() || rule.getRecounts();
    if (keepsResults && supportsGrowthReports) {
      reports.merge(prefix, new Report(op, growthOf(rule, recordKey, before, write)), Report::plus);
      return;
    }
    if (!(write instanceof PendingWrite.Value(var after, var edits))) {
      return;
    }
    // A collection is a B+tree, and each PartEdit changes one page. The effect on the size is
    // unknown without parsing the tree's root page, so assume growth.
    long added =
        after.isPaged() || edits.stream().allMatch(PartEdit::getDelete)
            ? QuotaLedger.addedBytes(recordKey, before, after)
            : Integer.MAX_VALUE;
    addedBytes.merge(prefix, added, Long::sum);
    if (added > 0) {
      firstGrowing.putIfAbsent(prefix, op);
    }
  }

  /** Returns the net usage that a write adds, and whether the quota is overfull. */
  private static QuotaGrowth growthOf(
      QuotaRule rule, byte[] recordKey, @Nullable DataRecord before, PendingWrite write) {
    DataRecord after =
        switch (write) {
          case PendingWrite.Value value -> value.record();
          case PendingWrite.Removal _ -> null;
          case PendingWrite.None _, PendingWrite.Expiry _ -> before;
        };
    long keys = (after == null ? 0 : 1) - (before == null ? 0 : 1);
    return QuotaGrowth.newBuilder()
        .setPrefix(rule.getPrefix())
        .setOverfull(rule.getOverfull())
        .setKeys(keys)
        .setNameBytes(keys * KeyCodec.userKeyBytes(recordKey))
        .setContentBytes(
            (after == null ? 0 : after.contentBytes())
                - (before == null ? 0 : before.contentBytes()))
        .build();
  }

  /** Attaches the growth to the results of the subtransaction's operations. */
  void attachReports(CommandResult.Builder results) {
    reports
        .values()
        .forEach(report -> results.getResultsBuilder(report.op).setQuotaGrowth(report.growth));
  }

  /** Returns the quota rejection, with the operation's index in the subtransaction, or null. */
  @Nullable CommandResult refusal() {
    return firstGrowing.entrySet().stream()
        .filter(quota -> addedBytes.getOrDefault(quota.getKey(), 0L) > 0)
        .findFirst()
        .map(quota ->
            QuotaLimits.refusal(quota.getKey()).toBuilder().setFailedOp(quota.getValue()).build())
        .orElse(null);
  }
}
