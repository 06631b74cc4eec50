package dev.flotilla.balancer.view;

import dev.flotilla.control.cluster.ClusterEvent;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The last {@value #MAX_ITEMS} events. An event that several nodes report, such as a change of
 * members, is kept once. Thread-safe.
 */
public final class Feed {
  /**
   * @param id ascending, specific to this balancer
   */
  public record Item(long id, ClusterEvent event) {}

  static final int MAX_ITEMS = 200;

  /** The limit per severity, so that routine deletions evict neither a flush nor other events. */
  static final int MAX_DELETIONS = 24;

  private final Deque<Item> items = new ArrayDeque<>();
  private final Set<String> identities = new HashSet<>();
  private long lastId;

  /** Returns false for a duplicate. */
  synchronized boolean add(ClusterEvent event) {
    if (!identities.add(identity(event))) {
      return false;
    }
    if (event.kind() == ClusterEvent.Kind.MASS_DELETION) {
      List<Item> similar =
          items.stream()
              .filter(item ->
                  item.event().kind() == event.kind()
                      && item.event().severity() == event.severity())
              .toList();
      if (similar.size() == MAX_DELETIONS) {
        items.remove(similar.getFirst());
        identities.remove(identity(similar.getFirst().event()));
      }
    }
    if (items.size() == MAX_ITEMS) {
      identities.remove(identity(items.removeFirst().event()));
    }
    items.addLast(new Item(++lastId, event));
    return true;
  }

  /**
   * Items with a larger id, ascending. An id higher than the last one is from before a restart of
   * this balancer; then all items are returned.
   */
  synchronized List<Item> after(long id) {
    long seen = id > lastId ? 0 : id;
    return items.stream().filter(item -> item.id() > seen).toList();
  }

  synchronized long lastId() {
    return lastId;
  }

  /**
   * Identifies duplicates: several nodes report a change of members with the same text and term.
   */
  private static String identity(ClusterEvent event) {
    return event.kind() == ClusterEvent.Kind.MEMBERS
        ? event.group() + " " + event.term() + " " + event.text()
        : event.kind() + " " + event.node() + " " + event.atMillis() + " " + event.text();
  }
}
