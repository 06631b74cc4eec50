package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.common.expiry.FieldExpiry;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.RedisKeys;
import java.util.LinkedHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets a batch skip its reads by supplying possibly stale records, from the read cache or from this
 * balancer's latest commits. The batch's commit must then validate each record it used.
 */
public final class SpeculativeReads {
  private static final int MAX_CONFLICTS = 512;
  private static final long CONFLICT_TTL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The read cache, whose quorum checks speculative reads skip. */
  private final RollCalls cache;

  /** The time of each key's most recent conflict with another writer, oldest first. */
  private final LinkedHashMap<ByteString, Long> conflicts = new LinkedHashMap<>();

  SpeculativeReads(RollCalls cache) {
    this.cache = cache;
  }

  /**
   * Returns the cached record, or null if the key is uncached, contended or internal. Internal keys
   * are excluded because a commit must contact the group of each record that it validates, so every
   * commit that uses a script would involve the group that stores it.
   */
  @Nullable CachedRecord lookup(ByteString key, long nowNanos) {
    boolean isContended = lastConflict(key, nowNanos) != null;
    return isContended || !RedisKeys.ALL_DATABASES.contains(key)
        ? null
        : cache.readSpeculatively(key);
  }

  /** Returns the time of the key's last conflict, or null if there was no recent one. */
  public @Nullable Long lastConflict(ByteString key, long nowNanos) {
    while (!conflicts.isEmpty()
        && nowNanos - conflicts.firstEntry().getValue() >= CONFLICT_TTL_NANOS) {
      conflicts.pollFirstEntry();
    }
    return conflicts.isEmpty() ? null : conflicts.get(key);
  }

  public boolean hasConflicts() {
    return !conflicts.isEmpty();
  }

  boolean isFromOwnCommit(ByteString key) {
    return cache.isSpeculative(key);
  }

  /**
   * Returns an estimate of the clock by which the key's group expires keys, erring on the late
   * side, or 0 if the clock is unknown.
   */
  long estimateClockMillis(ByteString key) {
    return cache.latestMillis(key);
  }

  long aheadMillis(ByteString key) {
    return cache.aheadMillis(key);
  }

  /** Caches the state in which a commit has left the key, and whether it may have parts. */
  void remember(BatchKey key, long changeRevision) {
    Item current = key.current();
    Item item = current == null ? null : StringPatches.withValue(key, current);
    if (item != null && item.type().storedType() == ValueType.UNRECOGNIZED) {
      forget(key.name);
      return;
    }
    // A hash with expiring fields expires by its own TTL or with its last field, whichever comes
    // first. replaceIn updates the header that summarizes the fields' expiry times.
    FieldExpiry fields = item == null ? null : item.fieldExpiry();
    cache.putSpeculative(
        key.name,
        item == null
            ? CachedRecord.ABSENT
            : new CachedRecord(
                item.type().storedType(),
                fields == null ? item.value() : fields.replaceIn(item.value()),
                0,
                changeRevision,
                fields == null ? item.expiresAtMillis() : fields.effectiveExpiry(),
                key.mayKeepParts()));
  }

  public void forget(ByteString key) {
    cache.invalidate(key);
  }

  /** Suspends speculation on the key, because a failed commit costs more than the saved read. */
  void recordConflict(ByteString key, long nowNanos) {
    conflicts.putLast(key, nowNanos);
    if (conflicts.size() > MAX_CONFLICTS) {
      conflicts.pollFirstEntry();
    }
  }
}
