package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.CollectionHeader;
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
import java.util.function.LongFunction;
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
      case SET -> new OfSet(view, key);
      case HASH -> new OfHash(view, key);
      case ZSET -> new OfZSet(view, key);
      case STREAM -> new StreamTransfer(view, key);
      case UNKNOWN -> throw new DumpException("it has a type that this release does not know");
    };
  }

  private static <T> Supplier<Step> scan(
      LongFunction<Slice<T>> slices, long cursor, Function<T, Element> element) {
    return () -> {
      Slice<T> slice = slices.apply(cursor);
      return new Step(
          slice.items().stream().map(element).toList(),
          slice.cursor() == 0 ? null : scan(slices, slice.cursor(), element));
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

  /** A set. */
  record OfSet(KeyView view, ByteString key) implements ElementTransfer {
    @Override
    public Supplier<Step> begin() {
      return scan(
          at -> TreeMembers.open(view, key).scan(at, Element.MAX_IN_PIECE), 0, Element.Value::new);
    }

    @Override
    public CollectionPage page(long from, long to) {
      return CollectionPage.of(TreeMembers.open(view, key), from, to, Element.Value::new);
    }

    @Override
    public void add(List<Element> elements, @Nullable CollectionHeader header) {
      addAll(TreeMembers.open(view, key), elements, ElementTransfer::value);
    }
  }

  /** A hash. */
  record OfHash(KeyView view, ByteString key) implements ElementTransfer {
    @Override
    public Supplier<Step> begin() {
      return scan(at -> TreeHash.open(view, key).scan(at, Element.MAX_IN_PIECE), 0, OfHash::field);
    }

    @Override
    public CollectionPage page(long from, long to) {
      return CollectionPage.of(TreeHash.open(view, key), from, to, OfHash::field);
    }

    @Override
    public void add(List<Element> elements, @Nullable CollectionHeader header) {
      addAll(TreeHash.open(view, key), elements, element -> stored((Element.Field) element));
    }

    private static Element field(TreeHash.Field field) {
      return new Element.Field(field.name(), field.value());
    }

    private static TreeHash.Field stored(Element.Field field) {
      return new TreeHash.Field(field.name(), field.value());
    }
  }

  /** A sorted set. */
  record OfZSet(KeyView view, ByteString key) implements ElementTransfer {
    @Override
    public Supplier<Step> begin() {
      return scan(at -> TreeZSet.open(view, key).scan(at, Element.MAX_IN_PIECE), 0, OfZSet::scored);
    }

    @Override
    public CollectionPage page(long from, long to) {
      return CollectionPage.of(TreeZSet.open(view, key), from, to, OfZSet::scored);
    }

    @Override
    public void add(List<Element> elements, @Nullable CollectionHeader header) {
      addAll(TreeZSet.open(view, key), elements, element -> stored((Element.Scored) element));
    }

    private static Element scored(TreeZSet.Scored scored) {
      return new Element.Scored(scored.member(), scored.score());
    }

    private static TreeZSet.Scored stored(Element.Scored scored) {
      return new TreeZSet.Scored(scored.member(), scored.score());
    }
  }
}
