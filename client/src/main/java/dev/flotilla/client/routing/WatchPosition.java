package dev.flotilla.client.routing;

import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The position of a watch on keys that are spread over several Raft groups: the first unseen log
 * index, by group id. The text form is {@code 1:204,2:77}.
 */
public record WatchPosition(SortedMap<Integer, Long> entries) {
  private static final int MAX_GROUPS = 4_096;

  /**
   * The pattern of one entry. Entries are matched separately, because a repeated group in a regular
   * expression uses stack space for each repetition.
   */
  private static final Pattern ENTRY = Pattern.compile("[0-9]{1,9}:[0-9]{1,18}");

  /** Parses the text form, or returns empty if it is invalid. */
  public static Optional<WatchPosition> parse(String text) {
    String[] parts = text.split(",", MAX_GROUPS);
    if (!Stream.of(parts).allMatch(ENTRY.asMatchPredicate())) {
      return Optional.empty();
    }
    SortedMap<Integer, Long> entries = new TreeMap<>();
    for (String part : parts) {
      int colon = part.indexOf(':');
      entries.put(
          Integer.parseInt(part.substring(0, colon)), Long.parseLong(part.substring(colon + 1)));
    }
    return Optional.of(new WatchPosition(entries));
  }

  /** Returns whether a watch at this position has delivered all changes before the other one. */
  public boolean hasReached(WatchPosition other) {
    return other.entries.entrySet().stream()
        .allMatch(entry -> entries.getOrDefault(entry.getKey(), 0L) >= entry.getValue());
  }

  @Override
  public String toString() {
    return entries.entrySet().stream()
        .map((Map.Entry<Integer, Long> entry) -> entry.getKey() + ":" + entry.getValue())
        .collect(Collectors.joining(","));
  }
}
