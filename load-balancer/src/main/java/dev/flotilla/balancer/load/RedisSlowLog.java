package dev.flotilla.balancer.load;

import dev.flotilla.control.load.SlowEntries;
import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * The slow Redis commands of all balancers, numbered in the order in which this balancer has
 * learned of them. Alerts take the increase of the newest number for a count, so numbers skip the
 * commands that were not logged, and entries stay while their balancer cannot be reached.
 * Thread-safe.
 */
public final class RedisSlowLog {
  private static final int MAX_BALANCERS = SlowEntries.MAX_ENTRIES;

  public record Numbered(long number, SlowEntry entry) {}

  private record Position(long id, long commands) {}

  // Guarded by this.
  private final Deque<Numbered> newestFirst = new ArrayDeque<>();
  private final SequencedMap<String, Position> positions = new LinkedHashMap<>();
  private long generation;
  private long count;

  /**
   * Numbers the new entries, and returns all, newest first.
   *
   * @param self the name of this balancer
   */
  synchronized List<Numbered> update(
      SlowSettings settings, List<SlowEntry> oldestFirst, String self) {
    if (settings.getGeneration() > generation) {
      generation = settings.getGeneration();
      newestFirst.clear();
    }
    if (settings.getGeneration() == generation) {
      oldestFirst.stream()
          .filter(entry -> entry.getProtocol().equals(CallerProtocol.REDIS.text()))
          .forEach(entry -> add(entry, entry.getBalancer().equals(self)));
    }
    while (newestFirst.size() > settings.getMaxEntries()) {
      newestFirst.removeLast();
    }
    return List.copyOf(newestFirst);
  }

  private void add(SlowEntry entry, boolean isOwn) {
    Position last = positions.get(entry.getBalancer());
    if (last != null && entry.getId() <= last.id()) {
      return;
    }
    // Another balancer's commands count from the first that this one sees.
    long commands = entry.getRedisCommands();
    long counted = last != null ? last.commands() : isOwn ? 0 : commands;
    count += Math.max(1, commands - counted);
    newestFirst.addFirst(new Numbered(count - 1, entry));
    positions.putLast(entry.getBalancer(), new Position(entry.getId(), commands));
    if (positions.size() > MAX_BALANCERS) {
      positions.pollFirstEntry();
    }
  }
}
