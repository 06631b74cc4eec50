package dev.flotilla.balancer.view;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.cluster.ClusterEvent;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The last {@value #MAX_ITEMS} cluster events, for the dashboard. An event that several nodes
 * report, such as a membership change, is stored only once. Thread-safe.
 */
public final class Feed {
  /**
   * An event with an ascending number that is local to this balancer.
   *
   * @param quota the keys of the quota that the event's text names, or null
   */
  public record Item(long id, ClusterEvent event, @Nullable KeyInterval quota) {
    public String textFor(Permissions reader) {
      return quota == null || reader.maySeeQuota(quota)
          ? event.text()
          : event.kind() == ClusterEvent.Kind.FINDING
              ? "A quota on keys that you may not read "
                  + (event.severity() == ClusterEvent.Severity.INFO
                      ? "has room again."
                      : "is full.")
              : "A quota on keys that you may not read was changed.";
    }
  }

  static final int MAX_ITEMS = 200;

  /**
   * The maximum number of mass deletion events (reports that many keys were deleted together) per
   * severity, so that routine ones displace neither the report of a FLUSHDB nor other events.
   */
  static final int MAX_DELETIONS = 24;

  private final Deque<Item> items = new ArrayDeque<>();
  private final Set<String> deduplicationKeys = new HashSet<>();
  private long lastId;

  /** Adds an event, or returns false if it is a duplicate. */
  boolean add(ClusterEvent event) {
    return add(event, null);
  }

  synchronized boolean add(ClusterEvent event, @Nullable KeyInterval quota) {
    if (!deduplicationKeys.add(deduplicationKey(event))) {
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
        deduplicationKeys.remove(deduplicationKey(similar.getFirst().event()));
      }
    }
    if (items.size() == MAX_ITEMS) {
      deduplicationKeys.remove(deduplicationKey(items.removeFirst().event()));
    }
    items.addLast(new Item(++lastId, event, quota));
    return true;
  }

  /**
   * Returns the items with a larger id, in ascending order. An id above the latest one must predate
   * a restart of this balancer, so all items are returned for it.
   */
  synchronized List<Item> after(long id) {
    long seen = id > lastId ? 0 : id;
    return items.stream().filter(item -> item.id() > seen).toList();
  }

  synchronized long lastId() {
    return lastId;
  }

  /** Returns an event's key. Several nodes report a membership change with one text and term. */
  private static String deduplicationKey(ClusterEvent event) {
    return event.kind() == ClusterEvent.Kind.MEMBERS
        ? event.group() + " " + event.term() + " " + event.text()
        : event.kind() + " " + event.node() + " " + event.atMillis() + " " + event.text();
  }
}
