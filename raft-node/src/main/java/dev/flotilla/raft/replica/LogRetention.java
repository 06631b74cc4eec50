package dev.flotilla.raft.replica;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Which entries the backup agents lack. An agent that stops renewing its order is forgotten. */
public final class LogRetention {
  /** No agent needs any entry. */
  static final long ALL_ARCHIVED = Long.MAX_VALUE;

  private record Order(Map<Integer, Long> archived, long untilNanos) {}

  private final SortedMap<String, Order> orders = new TreeMap<>();

  /** Any thread. */
  public synchronized void keep(String agent, Map<Integer, Long> archived, long untilNanos) {
    orders.put(agent, new Order(new TreeMap<>(archived), untilNanos));
  }

  /** The last index of the group that every agent has. */
  synchronized long archived(int group, long nowNanos) {
    orders.values().removeIf(order -> nowNanos - order.untilNanos() >= 0);
    return orders.values().stream()
        .mapToLong(order -> order.archived().getOrDefault(group, 0L))
        .min()
        .orElse(ALL_ARCHIVED);
  }
}
