package dev.flotilla.kv.quota;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.proto.kv.v1.QuotaMeasure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Verifies the quotas' usage counters against a scan of all records, for each measure. Slow. */
public final class QuotaAudit {
  private record SlotQuota(int slot, int quota) {}

  private record Count(long bytes, long keys) {
    static final Count NONE = new Count(0, 0);

    Count plus(Count other) {
      return new Count(bytes + other.bytes, keys + other.keys);
    }
  }

  private QuotaAudit() {}

  /** Describes each counter that is wrong. All writes must have reached the engine. */
  public static List<String> findMismatches(KvEngine engine, QuotaLedger ledger, QuotaGroup group) {
    // The record is empty if the group has never had a quota.
    if (ledger.rulesRecord().length == 0) {
      return List.of();
    }
    return ledger.measures().stream()
        .flatMap(measure -> findMismatches(engine, ledger, group, measure).stream())
        .toList();
  }

  private static List<String> findMismatches(
      KvEngine engine, QuotaLedger ledger, QuotaGroup group, QuotaMeasure measure) {
    List<QuotaState> quotas =
        ledger.all().stream().filter(quota -> quota.counter(measure) != null).toList();
    Map<SlotQuota, Count> scanned = new LinkedHashMap<>();
    Map<Integer, Count> sums = new LinkedHashMap<>();
    // Scan all slots. The key of a slot's revision counter is the slot's lowest key.
    engine.scan(
        KeyCodec.slotRevisionKey(0),
        RecordKeys.allocateWithPrefix(Slots.COUNT, 0),
        (key, value) -> {
          for (QuotaState quota : quotas) {
            UsageCounter counter = Objects.requireNonNull(quota.counter(measure));
            // Only the records of user keys count, and one measure includes only keys with a TTL.
            if (RecordKind.of(key).countedKeys() > 0
                && KeyCodec.userKey(key).startsWith(quota.prefix)
                && isCounted(counter, KeyCodec.userKey(key))
                && counter.includes(DataRecord.parse(value))) {
              long bytes = counter.bytesOf(key, DataRecord.parse(value));
              int slot = KeyCodec.slotOf(key);
              scanned.merge(new SlotQuota(slot, quota.id), new Count(bytes, 1), Count::plus);
              sums.merge(
                  quota.id, group.owns(slot) ? new Count(bytes, 1) : Count.NONE, Count::plus);
            }
          }
          return !quotas.isEmpty();
        });
    List<String> mismatches = new ArrayList<>();
    for (QuotaState quota : quotas) {
      UsageCounter counter = Objects.requireNonNull(quota.counter(measure));
      Count counted = new Count(counter.bytes, counter.keys);
      Count found = sums.getOrDefault(quota.id, Count.NONE);
      if (!counted.equals(found)) {
        mismatches.add(quota.prefix.toStringUtf8() + " has " + found + ", not " + counted);
      }
    }
    ledger
        .countsBy(measure)
        .forEach(
            _ -> true,
            (slot, quota, bytes, keys) -> {
              SlotQuota slotQuota = new SlotQuota(slot, quota);
              Count found = Objects.requireNonNullElse(scanned.remove(slotQuota), Count.NONE);
              if (!found.equals(new Count(bytes, keys))) {
                mismatches.add(slotQuota + " has " + found + ", not " + new Count(bytes, keys));
              }
            });
    scanned.forEach(
        (slotQuota, found) -> mismatches.add(slotQuota + " has " + found + ", and no count"));
    return mismatches;
  }

  /** Returns whether the counter's initial scan has passed the key. */
  private static boolean isCounted(UsageCounter counter, ByteString name) {
    byte[] next = counter.scanCursor;
    return next == null || Arrays.compareUnsigned(name.toByteArray(), next) < 0;
  }
}
