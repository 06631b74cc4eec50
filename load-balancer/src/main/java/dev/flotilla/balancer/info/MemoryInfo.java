package dev.flotilla.balancer.info;

import com.google.protobuf.ByteString;
import com.sun.management.OperatingSystemMXBean;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.redis.view.RedisKeys;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Provides the Memory section of Redis's INFO command. Monitoring alerts divide {@code used_memory}
 * by {@code maxmemory} to predict OOM errors and evictions. In Flotilla, storage quotas on key
 * prefixes cause those, so both fields describe the quota that covers the Redis database that the
 * client has selected. Without such a quota, they describe the heap. Thread-safe.
 */
public final class MemoryInfo {
  private static final String UNITS = "BKMGT";

  private final long systemBytes =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  private final ProcessInfo process = new ProcessInfo();
  private final Supplier<List<QuotaStatus>> quotas;

  /** The peak usage that INFO has observed, by quota prefix. The empty key is for the heap. */
  private final Map<Optional<String>, Long> peakBytes = new ConcurrentHashMap<>();

  /** {@code quotas} supplies the quotas' last known usage, and must not block. */
  public MemoryInfo(Supplier<List<QuotaStatus>> quotas) {
    this.quotas = quotas;
  }

  /** Adds the fields for a client of the database, from the ranges whose size it may see. */
  public void addFields(
      int database, Predicate<KeyInterval> isVisible, BiConsumer<String, Object> out) {
    long committedHeap = Runtime.getRuntime().totalMemory();
    long usedHeap = Math.max(1, committedHeap - Runtime.getRuntime().freeMemory());
    Optional<QuotaStatus> quota = quotaCovering(database, isVisible);
    long used = quota.map(QuotaStatus::usedBytes).orElse(usedHeap);
    long limit = limitOf(quota);
    addBytes("used_memory", used, out);
    process.residentBytes().ifPresent(bytes -> addBytes("used_memory_rss", bytes, out));
    addBytes(
        "used_memory_peak", peakBytes.merge(quota.map(QuotaStatus::prefix), used, Math::max), out);
    // Alerts also divide used_memory by this field. A quota limits data on disk, so its usage may
    // exceed the machine's memory, which would raise a false alert.
    addBytes("total_system_memory", Math.max(systemBytes, limit), out);
    out.accept(
        "mem_fragmentation_ratio",
        String.format(Locale.ROOT, "%.2f", committedHeap / (double) usedHeap));
    addBytes("flotilla_used_heap", usedHeap, out);
    addBytes("maxmemory", limit, out);
  }

  /** Returns the value of {@code maxmemory}, which CONFIG GET also reports. */
  public long maxMemory(int database, Predicate<KeyInterval> isVisible) {
    return limitOf(quotaCovering(database, isVisible));
  }

  public void resetPeaks() {
    peakBytes.clear();
  }

  private static long limitOf(Optional<QuotaStatus> quota) {
    return quota.map(QuotaStatus::effectiveLimitBytes).orElse(0L);
  }

  private Optional<QuotaStatus> quotaCovering(int database, Predicate<KeyInterval> isVisible) {
    String prefix = RedisKeys.prefix(database).toStringUtf8();
    return quotas.get().stream()
        .filter(quota -> prefix.startsWith(quota.prefix()))
        .filter(
            quota -> isVisible.test(KeyInterval.ofPrefix(ByteString.copyFromUtf8(quota.prefix()))))
        .findFirst();
  }

  private static void addBytes(String field, long bytes, BiConsumer<String, Object> out) {
    out.accept(field, bytes);
    out.accept(field + "_human", formatSize(bytes));
  }

  /** Formats a size as Redis does, as in {@code 1.50M}. */
  private static String formatSize(long bytes) {
    int unit = Math.min(UNITS.length() - 1, (63 - Long.numberOfLeadingZeros(bytes | 1)) / 10);
    return unit == 0
        ? bytes + "B"
        : String.format(
            Locale.ROOT, "%.2f%c", bytes / (double) (1L << (10 * unit)), UNITS.charAt(unit));
  }
}
