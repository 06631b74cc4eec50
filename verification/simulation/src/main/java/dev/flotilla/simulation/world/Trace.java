package dev.flotilla.simulation.world;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records the events of a simulation run. Keeps a hash of all events, to compare runs, and the last
 * events of each endpoint (node or balancer), for failure reports.
 */
public final class Trace {
  private static final int KEPT_PER_ENDPOINT = 200;
  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  /**
   * An event with three numeric arguments {@code a}, {@code b} and {@code c}, whose meaning depends
   * on the event.
   *
   * @param label the event's type or a readable description
   */
  public record Event(
      long atNanos, long number, int endpoint, String label, long a, long b, long c) {}

  private final Timeline timeline;
  private final Map<Integer, ArrayDeque<Event>> recentByEndpoint = new TreeMap<>();
  private long hash = FNV_OFFSET;
  private long count;

  Trace(Timeline timeline) {
    this.timeline = timeline;
  }

  public static String name(int endpoint) {
    if (endpoint == 0) {
      return "world";
    }
    return Topology.isNode(endpoint)
        ? "n" + endpoint
        : "b" + (endpoint - Topology.FIRST_BALANCER + 1);
  }

  /** Records an event of an endpoint, or a global event if the endpoint is 0. */
  public void event(int endpoint, String label, long a, long b, long c) {
    hash = (hash ^ timeline.nowNanos()) * FNV_PRIME;
    hash = (hash ^ endpoint) * FNV_PRIME;
    hash = (hash ^ label.hashCode()) * FNV_PRIME;
    hash = (hash ^ a) * FNV_PRIME;
    hash = (hash ^ b) * FNV_PRIME;
    hash = (hash ^ c) * FNV_PRIME;
    ArrayDeque<Event> events =
        recentByEndpoint.computeIfAbsent(endpoint, key -> new ArrayDeque<>());
    if (events.size() == KEPT_PER_ENDPOINT) {
      events.removeFirst();
    }
    events.add(new Event(timeline.nowNanos(), count++, endpoint, label, a, b, c));
  }

  public void message(int endpoint, String label) {
    event(endpoint, label, 0, 0, 0);
  }

  public long hash() {
    return hash;
  }

  /** The last events of all endpoints, oldest first. */
  public List<Event> lastEvents() {
    List<Event> all = new ArrayList<>();
    recentByEndpoint.values().forEach(all::addAll);
    all.sort(Comparator.comparingLong(Event::number));
    return all;
  }
}
