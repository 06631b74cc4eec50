package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.ElementTransfer.Step;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.syntax.PackedStrings;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.KeyView;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a Redis stream and {@link Element}s. The read steps return first the entries,
 * then the consumer groups. Reading stops at the ID that was last when the read started, so that
 * concurrent writers cannot prolong it indefinitely.
 */
record StreamTransfer(KeyView view, ByteString key) implements ElementTransfer {
  @Override
  public Supplier<Step> begin() {
    StreamHeader initialHeader = header();
    return () -> readEntries(Id.MIN, initialHeader);
  }

  private Step readEntries(Id after, StreamHeader initialHeader) {
    Id end = initialHeader.lastId();
    TreeStream stream = TreeStream.open(view, key);
    long from = after.equals(Id.MIN) ? 0 : stream.countBelow(after, /* orEqual= */ true);
    // If B+tree pages are missing, this step is repeated after they have been fetched.
    List<TreeStream.Item> items =
        stream.hasMissingPages()
            ? List.of()
            : stream.sizeLimitedRange(from, from + Element.MAX_CHUNK_ELEMENTS);
    List<Element> entries =
        items.stream()
            .filter(item -> item.id().compareTo(end) <= 0)
            .map(StreamTransfer::toElement)
            .toList();
    boolean more = entries.size() == items.size() && from + items.size() < stream.size();
    return new Step(
        entries,
        more
            ? () -> readEntries(items.getLast().id(), initialHeader)
            : () -> new GroupTransfer(view, key, initialHeader).readNextGroup(null));
  }

  @Override
  public StreamHeader header() {
    return StreamHeader.decode(TreeStream.open(view, key).header());
  }

  @Override
  public long groups() {
    return TreeStream.open(view, key).groups().count();
  }

  /** Returns the entries whose ranks are in {@code [from, to)}. */
  @Override
  public CollectionPage page(long from, long to) {
    return CollectionPage.of(TreeStream.open(view, key), from, to, StreamTransfer::toElement);
  }

  private static Element toElement(TreeStream.Item item) {
    List<ByteString> namesAndValues = item.fields();
    List<Element.Field> fields = new ArrayList<>();
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      fields.add(new Element.Field(namesAndValues.get(i), namesAndValues.get(i + 1)));
    }
    return new Element.Entry(item.id(), fields);
  }

  @Override
  public void add(List<Element> elements, @Nullable CollectionHeader header) {
    TreeStream stream = TreeStream.open(view, key);
    StreamHeader before = StreamHeader.decode(stream.header());
    Id last = before.lastId();
    long added = before.entriesAdded();
    for (Element element : elements) {
      if (element instanceof Element.GroupElement groupElement) {
        GroupTransfer.add(stream, groupElement);
        continue;
      }
      added++;
      Element.Entry entry = (Element.Entry) element;
      if (entry.id().compareTo(last) <= 0) {
        throw new DumpException("the id " + entry.id() + " is not above " + last);
      }
      last = entry.id();
      List<ByteString> namesAndValues =
          entry.fields().stream().flatMap(field -> Stream.of(field.name(), field.value())).toList();
      stream.append(last, PackedStrings.pack(namesAndValues));
    }
    StreamHeader after = new StreamHeader(last, added, before.maxDeletedId());
    if (header instanceof StreamHeader given) {
      if (given.lastId().compareTo(last) < 0) {
        throw new DumpException("its last id " + given.lastId() + " is below the entry " + last);
      }
      after =
          new StreamHeader(
              given.lastId(), Math.max(added, given.entriesAdded()), given.maxDeletedId());
    }
    stream.header(after.encode());
    stream.save();
  }
}
