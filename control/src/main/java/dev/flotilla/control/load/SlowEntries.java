package dev.flotilla.control.load;

import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * A bounded log of the newest slow operations of one or more balancers, like Redis's SLOWLOG. It
 * also keeps the slowest of the last day, which a burst of quicker ones would otherwise evict. The
 * log's generation is a counter that increases whenever the log is reset. Not thread-safe.
 */
public final class SlowEntries {
  /** The maximum configurable length of the log. */
  public static final int MAX_ENTRIES = 1_024;

  /** The slowest entries take this fraction of the configured length, in addition to it. */
  private static final int SLOWEST_DIVISOR = 8;

  private static final long SLOWEST_MICROS = TimeUnit.DAYS.toMicros(1);

  /** An id is the time of the operation's end, in microseconds. */
  private static final Comparator<SlowEntry> BY_TIME =
      Comparator.comparingLong(SlowEntry::getId).thenComparing(SlowEntry::getBalancer);

  private final NavigableSet<SlowEntry> entries = new TreeSet<>(BY_TIME);

  /** The slowest of the entries that have been evicted. */
  private final NavigableSet<SlowEntry> slowest =
      new TreeSet<>(Comparator.comparingLong(SlowEntry::getMicros).thenComparing(BY_TIME));

  private long generation;
  private int maxEntries = MAX_ENTRIES;

  /**
   * Applies the cluster-wide settings. A reset arrives as settings with a newer generation, and
   * clears the log. Returns false, and does nothing, if they predate the last reset.
   */
  public boolean applySettings(SlowSettings settings) {
    if (settings.getGeneration() < generation) {
      return false;
    }
    if (settings.getGeneration() > generation) {
      generation = settings.getGeneration();
      entries.clear();
      slowest.clear();
    }
    maxEntries = Math.clamp(settings.getMaxEntries(), 0, MAX_ENTRIES);
    trim();
    return true;
  }

  /** Adds the entry unless it is already present. */
  public void add(SlowEntry entry) {
    entries.add(entry);
    trim();
  }

  private void trim() {
    while (entries.size() > maxEntries) {
      slowest.add(entries.removeFirst());
    }
    slowest.removeIf(
        entry -> entries.isEmpty() || entries.getLast().getId() - entry.getId() > SLOWEST_MICROS);
    while (slowest.size() > Math.min(maxEntries / SLOWEST_DIVISOR, MAX_ENTRIES - maxEntries)) {
      slowest.removeFirst();
    }
  }

  public long generation() {
    return generation;
  }

  public List<SlowEntry> oldestFirst() {
    NavigableSet<SlowEntry> all = new TreeSet<>(entries);
    all.addAll(slowest);
    return List.copyOf(all);
  }
}
