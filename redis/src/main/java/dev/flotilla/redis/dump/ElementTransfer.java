package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.Slice;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.tree.TreeZSet;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns what one key stores into {@link Element}s, and back. Every method and every step runs in
 * {@link RemoteKey#run}, and so may be repeated.
 */
interface ElementTransfer {
  /**
   * @param rest reads the elements after these; null if there are none
   */
  record Step(List<? extends Element> elements, @Nullable Supplier<Step> rest) {}

  /** Gives the first step of reading all elements. */
  Supplier<Step> begin();

  default @Nullable CollectionHeader header() {
    return null;
  }

  /** The number of consumer groups. */
  default long groups() {
    return 0;
  }

  /** The elements between two ranks. */
  CollectionPage page(long from, long to);

  /**
   * @param header after these elements; null = it follows from them
   */
  void add(List<Element> elements, @Nullable CollectionHeader header);

  /**
   * @throws DumpException if the type is a later release's
   */
  static ElementTransfer of(KeyType type, KeyView view, ByteString key) {
    return switch (type) {
      case STRING -> new OfString(view, key);
      case LIST -> new OfList(view, key);
      case SET ->
          new ByHash<>(
              () -> TreeMembers.open(view, key),
              TreeMembers::scan,
              Element.Value::new,
              ElementTransfer::value);
      case HASH ->
          new ByHash<>(
              () -> TreeHash.open(view, key),
              TreeHash::scan,
              field -> new Element.Field(field.name(), field.value(), field.expiresAtMillis()),
              element -> stored((Element.Field) element));
      case ZSET ->
          new ByHash<>(
              () -> TreeZSet.open(view, key),
              TreeZSet::scan,
              scored -> new Element.Scored(scored.member(), scored.score()),
              element -> stored((Element.Scored) element));
      case STREAM -> new StreamTransfer(view, key);
      case UNKNOWN -> throw new DumpException("it has a type that this release does not know");
    };
  }

  private static <T> void addAll(
      StoredCollection<T> collection, List<Element> elements, Function<Element, T> stored) {
    elements.forEach(element -> collection.restore(stored.apply(element)));
    collection.save();
  }

  private static ByteString value(Element element) {
    return ((Element.Value) element).value();
  }

  private static HashField stored(Element.Field field) {
    return new HashField(field.name(), field.value(), field.expiresAtMillis());
  }

  private static TreeZSet.Scored stored(Element.Scored scored) {
    return new TreeZSet.Scored(scored.member(), scored.score());
  }

  /** A string is one element. */
  record OfString(KeyView view, ByteString key) implements ElementTransfer {
    @Override
    public Supplier<Step> begin() {
      return () -> new Step(page(0, 1).elements(), null);
    }

    @Override
    public CollectionPage page(long from, long to) {
      Element value = new Element.Value(Objects.requireNonNull(view.get(key)).value());
      return new CollectionPage(KeyType.STRING, 1, from == 0 ? List.of(value) : List.of());
    }

    @Override
    public void add(List<Element> elements, @Nullable CollectionHeader header) {
      view.put(key, KeyType.STRING, value(elements.getFirst()), 0);
    }
  }

  /** A list ends where it did at first, so that no writer can keep the reader busy. */
  record OfList(KeyView view, ByteString key) implements ElementTransfer {
    @Override
    public Supplier<Step> begin() {
      long size = TreeList.open(view, key).size();
      return () -> step(0, size);
    }

    private Step step(long from, long firstSize) {
      CollectionPage page = page(from, Math.min(firstSize, from + Element.MAX_IN_PIECE));
      long next = from + page.elements().size();
      boolean more = next < Math.min(firstSize, page.size());
      return new Step(page.elements(), more ? () -> step(next, firstSize) : null);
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

  /** A set, a hash or a sorted set. It is read by a scan, which no writer shifts. */
  record ByHash<T, C extends StoredCollection<T>>(
      Supplier<C> open, Scan<T, C> scan, Function<T, Element> element, Function<Element, T> stored)
      implements ElementTransfer {

    interface Scan<T, C> {
      Slice<T> of(C collection, long cursor, long count);
    }

    @Override
    public Supplier<Step> begin() {
      return () -> step(0);
    }

    private Step step(long cursor) {
      Slice<T> slice = scan.of(open.get(), cursor, Element.MAX_IN_PIECE);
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
      addAll(open.get(), elements, stored);
    }
  }
}
