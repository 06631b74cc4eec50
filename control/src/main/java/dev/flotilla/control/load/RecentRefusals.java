package dev.flotilla.control.load;

import dev.flotilla.proto.load.v1.LimitRefusal;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The Redis commands that were recently refused for exceeding a limit, such as that on memory, time
 * or value size. Only the newest refusal for each command and limit is kept, so a client that keeps
 * retrying cannot displace other entries. Thread-safe.
 */
public final class RecentRefusals {
  public static final int RETENTION_MINUTES = 10;
  private static final int MAX_ENTRIES = 8;

  private record Entry(LimitRefusal refusal, long atNanos) {}

  private static final Comparator<Entry> OLDEST_FIRST =
      (one, other) -> Long.signum(one.atNanos - other.atNanos);

  private final LongSupplier nanoTime;
  private final Map<String, Entry> entries = new TreeMap<>();

  public RecentRefusals(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Combines the lists of several processes, which may overlap. */
  public static List<LimitRefusal> merge(List<List<LimitRefusal>> lists) {
    RecentRefusals all = new RecentRefusals(() -> 0);
    lists.forEach(list -> list.forEach(all::add));
    return all.list();
  }

  public synchronized void add(LimitRefusal refusal) {
    entries.merge(
        refusal.getLimit() + " " + refusal.getCommand(),
        new Entry(refusal, nanoTime.getAsLong() - refusal.getAgeNanos()),
        (kept, added) -> OLDEST_FIRST.compare(kept, added) > 0 ? kept : added);
    if (entries.size() > MAX_ENTRIES) {
      entries.values().remove(Collections.min(entries.values(), OLDEST_FIRST));
    }
  }

  /** Returns the refusals with their current ages, sorted by limit and command. */
  public synchronized List<LimitRefusal> list() {
    long now = nanoTime.getAsLong();
    return entries.values().stream()
        .filter(entry -> now - entry.atNanos < TimeUnit.MINUTES.toNanos(RETENTION_MINUTES))
        .map(entry -> entry.refusal.toBuilder().setAgeNanos(now - entry.atNanos).build())
        .toList();
  }
}
