package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.Slice;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Converts between the stored form of one Redis key and a sequence of {@link Element}s, with one
 * implementation per kind of key. Every method and every read step must be repeatable, because
 * {@link RemoteKey#run} runs it again after fetching missing B+tree pages.
 */
interface ElementTransfer {
  /** The result of one read step. {@code next} reads the following elements, or is null. */
  record Step(List<? extends Element> elements, @Nullable Supplier<Step> next) {}

  /** Returns the first step of reading all elements. */
  Supplier<Step> begin();

  /** Returns the metadata besides the elements, or null if there is none. */
  default @Nullable CollectionHeader header() {
    return null;
  }

  /** Returns the number of consumer groups, which only streams have. */
  default long groups() {
    return 0;
  }

  /** Returns the elements from rank {@code from}, inclusive, to rank {@code to}, exclusive. */
  CollectionPage page(long from, long to);

  /**
   * Adds elements to the key. {@code header} is the collection's metadata after the addition, or
   * null to derive it from the elements.
   */
  void add(List<Element> elements, @Nullable CollectionHeader header);

  /**
   * Returns the implementation for a key type, or throws a {@link DumpException} if the type was
   * introduced by a later release.
   */
  static ElementTransfer of(KeyType type, KeyView view, ByteString key) {
    return switch (type) {
      case STRING, LARGE_STRING -> new StringTransfer(view, key);
      case LIST -> new ListTransfer(view, key);
      case SET ->
          new ScanTransfer<>(
              () -> TreeMembers.open(view, key),
              TreeMembers::scan,
              Element.Value::new,
              ElementTransfer::value);
      case HASH ->
          new ScanTransfer<>(
              () -> TreeHash.open(view, key),
              TreeHash::scan,
              field -> new Element.Field(field.name(), field.value(), field.expiresAtMillis()),
              element -> toStored((Element.Field) element));
      case ZSET ->
          new ScanTransfer<>(
              () -> TreeZSet.open(view, key),
              TreeZSet::scan,
              scored -> new Element.Scored(scored.member(), scored.score()),
              element -> toStored((Element.Scored) element));
      case STREAM -> new StreamTransfer(view, key);
      case UNKNOWN -> throw new DumpException("it has a type that this release does not know");
    };
  }

  private static <T> void addAll(
      StoredCollection<T> collection, List<Element> elements, Function<Element, T> toStored) {
    elements.forEach(element -> collection.restore(toStored.apply(element)));
    collection.save();
  }

  private static ByteString value(Element element) {
    return ((Element.Value) element).value();
  }

  private static HashField toStored(Element.Field field) {
    return new HashField(field.name(), field.value(), field.expiresAtMillis());
  }

  private static TreeZSet.Scored toStored(Element.Scored scored) {
    return new TreeZSet.Scored(scored.member(), scored.score());
  }

  /** Transfers a string as a single element. */
  record StringTransfer(KeyView view, ByteString key) implements ElementTransfer {
    @Override
    public Supplier<Step> begin() {
      return () -> new Step(page(0, 1).elements(), null);
    }

    @Override
    public CollectionPage page(long from, long to) {
      // The key may have been deleted since the export found it.
      ByteString value = from == 0 ? StoredString.get(view, key) : null;
      return new CollectionPage(
          KeyType.STRING, 1, value == null ? List.of() : List.of(new Element.Value(value)));
    }

    @Override
    public void add(List<Element> elements, @Nullable CollectionHeader header) {
      StoredString.put(view, key, value(elements.getFirst()), 0);
    }
  }

  /**
   * Transfers a list. Reading stops at the list's initial length, so that concurrent writers cannot
   * prolong it indefinitely.
   */
  record ListTransfer(KeyView view, ByteString key) implements ElementTransfer {
    @Override
    public Supplier<Step> begin() {
      long size = TreeList.open(view, key).size();
      return () -> step(0, size);
    }

    private Step step(long from, long initialSize) {
      CollectionPage page = page(from, Math.min(initialSize, from + Element.MAX_CHUNK_ELEMENTS));
      long next = from + page.elements().size();
      boolean more = next < Math.min(initialSize, page.size());
      return new Step(page.elements(), more ? () -> step(next, initialSize) : null);
    }

    @Override
    public CollectionPage page(long from, long to) {
      return CollectionPage.of(TreeList.open(view, key), from, to, Element.Value::new);
    }

    @Override
    public void add(List<Element> elements, @Nullable CollectionHeader header) {
      addAll(TreeList.open(view, key), elements, ElementTransfer::value);
    }
  }

  /**
   * Transfers a set, a hash or a sorted set. Reading uses a cursor scan in hash order, whose
   * position is unaffected by concurrent writes.
   */
  record ScanTransfer<T, C extends StoredCollection<T>>(
      Supplier<C> open,
      Scan<T, C> scan,
      Function<T, Element> element,
      Function<Element, T> toStored)
      implements ElementTransfer {

    interface Scan<T, C> {
      Slice<T> of(C collection, long cursor, long count);
    }

    @Override
    public Supplier<Step> begin() {
      return () -> step(0);
    }

    private Step step(long cursor) {
      Slice<T> slice = scan.of(open.get(), cursor, Element.MAX_CHUNK_ELEMENTS);
      return new Step(
          slice.items().stream().map(element).toList(),
          slice.cursor() == 0 ? null : () -> step(slice.cursor()));
    }

    @Override
    public CollectionPage page(long from, long to) {
      return CollectionPage.of(open.get(), from, to, element);
    }

    @Override
    public void add(List<Element> elements, @Nullable CollectionHeader header) {
      addAll(open.get(), elements, toStored);
    }
  }
}
