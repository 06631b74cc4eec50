package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.ElementTransfer.Step;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.GroupConsumers;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.PendingEntries.Pending;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.StreamGroups.Group;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.KeyView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a stream's consumer groups and {@link Element}s. A group's last delivered ID is
 * read before its pending entries. An entry that a consumer receives between the two reads
 * therefore counts as undelivered in the copy, and is delivered again. In the opposite order, the
 * entry would count as delivered but not as pending, and could be lost.
 */
record GroupTransfer(KeyView view, ByteString key, StreamHeader initialHeader) {
  /**
   * Reads the consumer group after the named one, or the first if that is null. The next steps read
   * its consumers and pending entries, and then the remaining groups.
   */
  Step readNextGroup(@Nullable ByteString after) {
    TreeStream stream = TreeStream.open(view, key);
    Group group = stream.groups().after(after);
    if (group == null) {
      return new Step(List.of(), null);
    }
    Id last = stream.groups().pending(group).last();
    Id end = last == null ? Id.MIN : isNewer(last, stream) ? initialHeader.lastId() : last;
    Element element =
        isNewer(group.lastId(), stream)
            ? new Element.Group(group.name(), initialHeader.lastId(), initialHeader.entriesAdded())
            : new Element.Group(group.name(), group.lastId(), group.entriesRead());
    return new Step(List.of(element), () -> readConsumers(group, null, end));
  }

  /** Returns whether the ID was added after the read started, and so is not in the copy. */
  private boolean isNewer(Id id, TreeStream stream) {
    return id.compareTo(initialHeader.lastId()) > 0
        && id.compareTo(StreamHeader.decode(stream.header()).lastId()) <= 0;
  }

  private Step readConsumers(Group group, @Nullable ByteString after, Id end) {
    StreamGroups groups = TreeStream.open(view, key).groups();
    List<Consumer> found =
        stillExists(groups, group)
            ? groups.consumers(group).after(after, Element.MAX_CHUNK_ELEMENTS)
            : List.of();
    List<Element> elements = new ArrayList<>();
    for (Consumer each : found) {
      elements.add(
          new Element.Consumer(
              group.name(), each.name(), each.seenAtMillis(), each.activeAtMillis()));
    }
    return new Step(
        elements,
        found.size() == Element.MAX_CHUNK_ELEMENTS
            ? () -> readConsumers(group, found.getLast().name(), end)
            : () -> readPending(group, Id.MIN, end));
  }

  private Step readPending(Group group, Id from, Id end) {
    StreamGroups groups = TreeStream.open(view, key).groups();
    List<Pending> found =
        stillExists(groups, group)
            ? groups.pending(group).between(from, end, Element.MAX_CHUNK_ELEMENTS)
            : List.of();
    GroupConsumers consumers = groups.consumers(group);
    List<Element> elements = new ArrayList<>();
    for (Pending each : found) {
      elements.add(
          new Element.Pending(
              group.name(),
              each.id(),
              consumers.nameOf(each.consumer()),
              each.deliveredAtMillis(),
              each.deliveries()));
    }
    return new Step(
        elements,
        found.size() == Element.MAX_CHUNK_ELEMENTS && !found.getLast().id().equals(end)
            ? () -> readPending(group, found.getLast().id().next(), end)
            : () -> readNextGroup(group.name()));
  }

  /** Returns whether the group still has the same internal number, and so was not recreated. */
  private static boolean stillExists(StreamGroups groups, Group group) {
    Group current = groups.find(group.name());
    return current != null && current.number() == group.number();
  }

  /**
   * Adds a group, a consumer or a pending entry to the stream. A call that misses a page skips
   * validation and continues, to discover the other missing pages, and is then repeated.
   */
  static void add(TreeStream stream, Element.GroupElement element) {
    StreamGroups groups = stream.groups();
    Group group = groups.find(checkNameLength(element.group()));
    if (element instanceof Element.Group given) {
      require(group == null, stream, "a group comes twice");
      require(given.entriesRead() >= StreamGroups.UNKNOWN, stream, "a count is negative");
      groups.create(given.group(), given.lastId(), given.entriesRead());
    } else if (group == null) {
      require(false, stream, "a consumer or a pending entry comes before its group");
    } else if (element instanceof Element.Consumer given) {
      GroupConsumers consumers = groups.consumers(group);
      consumers.update(
          findOrCreateConsumer(consumers, given.name(), given.seenAtMillis())
              .withTimes(given.seenAtMillis(), given.activeAtMillis()));
    } else if (element instanceof Element.Pending given) {
      long time = given.deliveredAtMillis();
      Consumer owner = findOrCreateConsumer(groups.consumers(group), given.consumer(), time);
      require(
          groups
              .pending(group)
              .put(new Pending(given.id(), owner.number(), time, given.deliveries())),
          stream,
          "an entry is pending twice in one group");
    }
  }

  private static Consumer findOrCreateConsumer(
      GroupConsumers consumers, ByteString name, long seenAtMillis) {
    Consumer known = consumers.find(checkNameLength(name));
    return known == null ? consumers.create(name, seenAtMillis) : known;
  }

  private static ByteString checkNameLength(ByteString name) {
    if (name.size() > StreamGroups.MAX_NAME_BYTES) {
      throw new DumpException(
          "the name of a group or a consumer has more than %d bytes"
              .formatted(StreamGroups.MAX_NAME_BYTES));
    }
    return name;
  }

  private static void require(boolean condition, TreeStream stream, String problem) {
    if (!condition && !stream.hasMissingPages()) {
      throw new DumpException(problem);
    }
  }
}
