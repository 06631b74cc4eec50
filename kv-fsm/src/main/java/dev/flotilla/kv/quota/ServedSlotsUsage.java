package dev.flotilla.kv.quota;

import dev.flotilla.proto.kv.v1.QuotaMeasure;
import dev.flotilla.proto.operation.QuotaLimits;
import java.util.Objects;

/**
 * The bytes and keys that a group stores under each quota's key prefix, excluding frozen slots. The
 * group still owns those slots, but has stopped serving them for a slot migration. The receiving
 * group may already count them. If this group did too, they would count twice towards the quota,
 * and could cause needless evictions.
 *
 * <p>The ledger holds the counts per slot and quota. The measure selects what is counted, such as
 * all keys or only those with a TTL.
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
