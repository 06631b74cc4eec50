package dev.flotilla.control.load;

import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * A bounded log of the newest slow operations of one or more balancers, like Redis's SLOWLOG. The
 * log's generation is a counter that increases whenever the log is reset. Not thread-safe.
 */
public final class SlowEntries {
  /** The maximum configurable length of the log. */
  public static final int MAX_ENTRIES = 1_024;

  private final NavigableSet<SlowEntry> entries =
      new TreeSet<>(
          Comparator.comparingLong(SlowEntry::getId).thenComparing(SlowEntry::getBalancer));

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
      entries.removeFirst();
    }
  }

  public long generation() {
    return generation;
  }

  public List<SlowEntry> oldestFirst() {
    return List.copyOf(entries);
  }
}
