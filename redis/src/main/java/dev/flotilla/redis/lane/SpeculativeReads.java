package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.RedisKeys;
import java.util.LinkedHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The keys as they probably are, which spares a batch its read: as the cache has them, or as this
 * balancer's latest commits have left them. A guess counts only once a commit has checked it.
 */
final class SpeculativeReads {
  private static final int MAX_CONFLICTS = 512;
  private static final long CONFLICT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RollCalls cache;

  /** When a guess of each key was last wrong, the earliest first. */
  private final LinkedHashMap<ByteString, Long> conflicts = new LinkedHashMap<>();

  SpeculativeReads(RollCalls cache) {
    this.cache = cache;
  }

  /**
   * There is none for the port's own keys, because a check would bring their group into each
   * commit.
   */
  @Nullable CachedRecord of(ByteString key, long nowNanos) {
    boolean isContended = lastConflict(key, nowNanos) != null;
    return isContended || !RedisKeys.ALL_DATABASES.contains(key) ? null : cache.guess(key);
  }

  /** When somebody else last got in the way of a write to the key, if that was a moment ago. */
  @Nullable Long lastConflict(ByteString key, long nowNanos) {
    while (!conflicts.isEmpty() && nowNanos - conflicts.firstEntry().getValue() >= CONFLICT_NANOS) {
      conflicts.pollFirstEntry();
    }
    return conflicts.isEmpty() ? null : conflicts.get(key);
  }

  boolean hasConflicts() {
    return !conflicts.isEmpty();
  }

  boolean isOfOwnCommit(ByteString key) {
    return cache.isRemembered(key);
  }

  /** See {@link RollCalls#latestMillis}. */
  long latestMillis(ByteString key) {
    return cache.latestMillis(key);
  }

  /** A commit has left the key so. */
  void remember(BatchKey key, long changeRevision) {
    Item item = key.current();
    if (item != null && item.type().stored() == ValueType.UNRECOGNIZED) {
      forget(key.name);
      return;
    }
    cache.remember(
        key.name,
        item == null
            ? CachedRecord.ABSENT
            : new CachedRecord(
                item.type().stored(),
                item.value(),
                0,
                changeRevision,
                item.expiresAtMillis(),
                key.mayKeepParts()));
  }

  void forget(ByteString key) {
    cache.forget(key);
  }

  /** A wrong guess costs more than the read that it was to save. */
  void noteConflict(ByteString key, long nowNanos) {
    conflicts.putLast(key, nowNanos);
    if (conflicts.size() > MAX_CONFLICTS) {
      conflicts.pollFirstEntry();
    }
  }
}
