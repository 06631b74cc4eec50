package dev.flotilla.kv.quota;

import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import java.util.Objects;

/**
 * The bytes and keys that a group stores under each quota's key prefix, excluding frozen slots. The
 * group still owns those slots, but has stopped serving them for a slot migration. The receiving
 * group may already count them. If this group did too, they would count twice towards the quota,
 * and could cause needless evictions.
 *
 * <p>A slot's count includes flushed keys until they are swept. The slot is left out until then, so
 * that no write is refused and no key is evicted for bytes that are already deleted.
 *
 * <p>The ledger holds the counts per slot and quota. The measure selects what is counted, such as
 * all keys or only those with a TTL.
 */
final class ServedSlotsUsage {
  private final long[] omittedBytes = new long[QuotaLimits.MAX_QUOTAS];
  private final long[] omittedKeys = new long[QuotaLimits.MAX_QUOTAS];
  private final QuotaMeasure measure;

  ServedSlotsUsage(QuotaLedger ledger, QuotaGroup group, QuotaMeasure measure) {
    this.measure = measure;
    int[] databases = new int[QuotaLimits.MAX_QUOTAS];
    for (QuotaState quota : ledger.all()) {
      databases[quota.id] = Databases.overlapping(KeyInterval.ofPrefix(quota.prefix));
    }
    ledger
        .countsBy(measure)
        .forEach(
            slot -> group.owns(slot) && (!group.serves(slot) || group.flushedDatabases(slot) != 0),
            (slot, id, bytes, keys) -> {
              if (!group.serves(slot) || (group.flushedDatabases(slot) & databases[id]) != 0) {
                omittedBytes[id] += bytes;
                omittedKeys[id] += keys;
              }
            });
  }

  long bytes(QuotaState quota) {
    return Objects.requireNonNull(quota.counter(measure)).bytes - omittedBytes[quota.id];
  }

  long keys(QuotaState quota) {
    return Objects.requireNonNull(quota.counter(measure)).keys - omittedKeys[quota.id];
  }
}
