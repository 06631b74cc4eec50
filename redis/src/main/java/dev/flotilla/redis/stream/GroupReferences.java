package dev.flotilla.redis.stream;

import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.tree.PendingEntries;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The references from a stream's consumer groups to its entries, for commands that delete entries.
 * A group references an entry until it has read and acknowledged that entry.
 */
final class GroupReferences {
  static final String SYNTAX = "[KEEPREF | DELREF | ACKED]";

  private static final int MIN_BATCH_SIZE = 16;
  private static final int MAX_BATCH_SIZE = 16_384;

  /** How a deletion treats the references of consumer groups. */
  enum Policy {
    /** A deleted entry stays pending. */
    KEEPREF,
    /** A deleted entry is no longer pending in any group. */
    DELREF,
    /** Only entries that all groups have read and acknowledged are deleted. */
    ACKED;

    static final List<Policy> ALL = List.of(values());
  }

  private final TreeStream stream;
  private final List<PendingEntries> pending = new ArrayList<>();
  private Id lastReadByAll = Id.MAX;

  GroupReferences(TreeStream stream) {
    this.stream = stream;
    for (StreamGroups.Group group : stream.groups().all()) {
      pending.add(stream.groups().pending(group));
      if (group.lastId().compareTo(lastReadByAll) < 0) {
        lastReadByAll = group.lastId();
      }
    }
  }

  /** Returns whether any group has yet to read or to acknowledge the entry. */
  boolean isReferenced(Id id) {
    return id.compareTo(lastReadByAll) > 0
        || pending.stream().anyMatch(group -> group.get(id) != null);
  }

  void remove(Id id) {
    pending.forEach(group -> group.remove(id));
  }

  /**
   * Removes the stream's first {@code count} entries from all pending lists. As in Redis,
   * references to entries that were deleted earlier remain.
   */
  void removeForOldest(long count) {
    for (TreeStream.Item last : stream.range(count - 1, count)) {
      List<Id> ids = pendingIds(Id.MIN, last.id(), Long.MAX_VALUE);
      ids.stream().filter(id -> stream.get(id) != null).forEach(this::remove);
    }
  }

  /**
   * Finds up to {@code count} of the oldest unreferenced entries before {@code endRank}. These are
   * the gaps between the pending entries, so the entries themselves need not be read.
   *
   * @param maxSkipped the approximate number of pending entries after which the search ends
   * @return ascending ranges of ranks; empty if a page is not loaded yet
   */
  List<IndexRange> unreferenced(long count, long endRank, long maxSkipped) {
    long end = Math.min(endRank, stream.countBelow(lastReadByAll, /* orEqual= */ true));
    List<IndexRange> ranges = new ArrayList<>();
    Deque<Id> upcoming = new ArrayDeque<>();
    Id lastSkipped = Id.MIN;
    long left = count;
    for (long rank = 0, skipped = 0; left > 0 && rank < end && skipped < maxSkipped; skipped++) {
      if (upcoming.isEmpty()) {
        upcoming.addAll(
            pendingIds(
                lastSkipped.next(),
                Id.MAX,
                Math.clamp(3 * skipped, MIN_BATCH_SIZE, MAX_BATCH_SIZE)));
      }
      Id next = upcoming.pollFirst();
      long gapEnd =
          next == null ? end : Math.min(end, stream.countBelow(next, /* orEqual= */ false));
      long taken = Math.min(left, gapEnd - rank);
      if (taken > 0 && !stream.hasMissingPages()) {
        ranges.add(IndexRange.between(rank, rank + taken));
        left -= taken;
      }
      if (next == null) {
        break;
      }
      lastSkipped = next;
      rank = stream.countBelow(next, /* orEqual= */ true);
    }
    return stream.hasMissingPages() ? List.of() : ranges;
  }

  /** Returns the lowest {@code count} IDs in a range that are pending in any group. */
  private List<Id> pendingIds(Id first, Id last, long count) {
    return pending.stream()
        .flatMap(group -> group.between(first, last, count).stream())
        .map(PendingEntries.Pending::id)
        .sorted()
        .distinct()
        .limit(count)
        .toList();
  }
}
