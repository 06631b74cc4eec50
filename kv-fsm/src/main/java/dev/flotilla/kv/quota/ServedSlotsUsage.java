package dev.flotilla.kv.quota;

import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.operation.QuotaLimits;
import java.util.Objects;

/**
 * A group's quota usage by one measure (way of counting sizes), excluding frozen slots, which the
 * group still owns but has stopped serving for a slot migration. The migration's target may already
 * count those slots, so the source must neither report them nor evict other keys because of them.
 */
final class ServedSlotsUsage {
  private final long[] frozenBytes = new long[QuotaLimits.MAX_QUOTAS];
  private final long[] frozenKeys = new long[QuotaLimits.MAX_QUOTAS];
  private final QuotaMeasure measure;

  ServedSlotsUsage(QuotaLedger ledger, QuotaGroup group, QuotaMeasure measure) {
    this.measure = measure;
    ledger
        .countsBy(measure)
        .forEach(
            slot -> group.owns(slot) && !group.serves(slot),
            (_, id, bytes, keys) -> {
              frozenBytes[id] += bytes;
              frozenKeys[id] += keys;
            });
  }

  long bytes(QuotaState quota) {
    return Objects.requireNonNull(quota.counter(measure)).bytes - frozenBytes[quota.id];
  }

  long keys(QuotaState quota) {
    return Objects.requireNonNull(quota.counter(measure)).keys - frozenKeys[quota.id];
  }
}
