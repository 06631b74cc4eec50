package dev.flotilla.control.load;

import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** The newest slow operations, of one balancer or of several. Not thread-safe. */
public final class SlowEntries {
  /** The most that a setting may ask for. */
  public static final int MAX_ENTRIES = 1_024;

  private final NavigableSet<SlowEntry> entries =
      new TreeSet<>(
          Comparator.comparingLong(SlowEntry::getId).thenComparing(SlowEntry::getBalancer));

  private long generation;
  private int maxEntries = MAX_ENTRIES;

  /** Returns false for settings from before the last time that the log was emptied. */
  public boolean follow(SlowSettings settings) {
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

  /** An entry that is there already is not added again. */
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
