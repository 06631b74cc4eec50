package dev.flotilla.balancer.info;

import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.listing.KeyspaceStatistics;
import dev.flotilla.redis.view.RedisKeys;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Provides the Keyspace section and {@code expired_keys} of Redis's INFO. Thread-safe. */
public final class KeyspaceInfo {
  private final KeyspaceStatistics statistics;
  private final LongSupplier totalKeyCount;
  private final boolean legacy;

  /**
   * Creates an instance.
   *
   * @param totalKeyCount supplies the last known number of keys in all slots, and must not block
   * @param legacy whether to report that total as {@code db0}, as release 0.5 does, even if the
   *     groups keep per-database counters
   */
  public KeyspaceInfo(KeyspaceStatistics statistics, LongSupplier totalKeyCount, boolean legacy) {
    this.statistics = statistics;
    this.totalKeyCount = totalKeyCount;
    this.legacy = legacy;
  }

  private boolean usesCounters() {
    return !legacy && statistics.isSupported();
  }

  /** Calls {@link KeyspaceStatistics#refresh} if the per-database counters are used. */
  public CompletableFuture<Void> refresh() {
    return usesCounters() ? statistics.refresh() : CompletableFuture.allOf();
  }

  public OptionalLong expiredKeys() {
    return statistics.expiredKeys();
  }

  /** Adds a field for each database whose size the client may see. */
  public void addFields(Predicate<KeyInterval> isVisible, BiConsumer<String, Object> out) {
    for (DatabaseCount count : visibleCounts(isVisible)) {
      long averageMillis = count.getTtlSeconds() / Math.max(1, count.getKeysWithTtl()) * 1_000;
      out.accept(
          "db" + count.getDatabase(),
          "keys="
              + count.getKeys()
              + ",expires="
              + count.getKeysWithTtl()
              + ",avg_ttl="
              + averageMillis);
    }
  }

  private List<DatabaseCount> visibleCounts(Predicate<KeyInterval> isVisible) {
    if (usesCounters()) {
      return statistics.databases().stream()
          .filter(
              count -> isVisible.test(KeyInterval.ofPrefix(RedisKeys.prefix(count.getDatabase()))))
          .toList();
    }
    long keys = isVisible.test(KeyInterval.ALL) ? totalKeyCount.getAsLong() : 0;
    return keys > 0 ? List.of(DatabaseCount.newBuilder().setKeys(keys).build()) : List.of();
  }
}
