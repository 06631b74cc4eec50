package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.PendingWrite;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Deletes;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.operation.QuotaLimits;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Decides whether a full quota refuses a transaction's part. It gets each key that is written. */
final class PartGrowth {
  private final QuotaLedger quotas;

  /** By the prefix of each full quota, in the order of their first growing keys. */
  private final Map<ByteString, Integer> firstGrowing = new LinkedHashMap<>();

  private final Map<ByteString, Long> addedBytes = new HashMap<>();
  private boolean removesKey;

  PartGrowth(QuotaLedger quotas) {
    this.quotas = quotas;
  }

  /**
   * @param op the index of an operation that writes the key
   * @param before null if the key is absent or has expired
   */
  void add(int op, byte[] recordKey, @Nullable DataRecord before, PendingWrite write) {
    removesKey |= write instanceof PendingWrite.Removal && before != null;
    ByteString prefix = quotas.fullOver(recordKey);
    if (prefix == null || !(write instanceof PendingWrite.Value(var after, var edits))) {
      return;
    }
    // What edits do to a collection's size is known only to those who understand its root.
    long added =
        edits.stream().allMatch(PartEdit::getDelete)
            ? QuotaLedger.addedBytes(recordKey, before, after)
            : Integer.MAX_VALUE;
    addedBytes.merge(prefix, added, Long::sum);
    if (added > 0) {
      firstGrowing.putIfAbsent(prefix, op);
    }
  }

  /** The refusal, with the operation's index in the part; null if the part passes. */
  @Nullable CommandResult refusal(Deletes deletes) {
    if (deletes == Deletes.DELETES_ELSEWHERE || (deletes == Deletes.DELETES_HERE && removesKey)) {
      return null;
    }
    return firstGrowing.entrySet().stream()
        .filter(quota -> addedBytes.getOrDefault(quota.getKey(), 0L) > 0)
        .findFirst()
        .map(quota ->
            QuotaLimits.refusal(quota.getKey()).toBuilder().setFailedOp(quota.getValue()).build())
        .orElse(null);
  }
}
