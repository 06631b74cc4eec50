package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.nio.channels.SeekableByteChannel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the stored form of one value, a root and its pages, without a cluster. So each page is
 * sent once, however scattered the elements are. Memory is bounded; methods may throw {@link
 * UncheckedIOException} for the temporary file.
 */
public final class ValueEncoder implements AutoCloseable {
  private static final long MEMORY_BYTES = 24 << 20;

  /** The approximate size of an element's objects. */
  private static final int ELEMENT_OVERHEAD_BYTES = 96;

  private static final ByteString KEY = ByteString.EMPTY;

  private final KeyType type;
  private final RandomGenerator stamps;
  private final long memoryBytes;
  private final PageFile pages;
  private final List<Element> buffered = new ArrayList<>();
  private long bufferedBytes;
  private @Nullable Item root;
  private @Nullable DumpException failure;
  private boolean hasGroups;

  /**
   * @param files opens an empty file that is deleted when it is closed
   */
  public ValueEncoder(KeyType type, RandomGenerator stamps, Supplier<SeekableByteChannel> files) {
    this(type, stamps, files, MEMORY_BYTES);
  }

  /**
   * @param memoryBytes limits the buffered elements, and likewise the pages in memory
   */
  ValueEncoder(
      KeyType type, RandomGenerator stamps, Supplier<SeekableByteChannel> files, long memoryBytes) {
    this.type = type;
    this.stamps = stamps;
    this.memoryBytes = memoryBytes;
    this.pages = new PageFile(files, memoryBytes);
  }

  /** An invalid element fails only {@link #finish}, so that a file is read to the value's end. */
  public void add(Element element) {
    if (bufferedBytes > memoryBytes) {
      insertBuffered(null);
    }
    buffered.add(element);
    bufferedBytes +=
        element.bytes()
            + (long) ELEMENT_OVERHEAD_BYTES
                * (element instanceof Element.Entry entry ? 1 + entry.fields().size() : 1);
    hasGroups |= element instanceof Element.OfGroup;
  }

  /**
   * Returns the root, which for a string is its value.
   *
   * @param header null if the elements imply it
   * @throws DumpException if the elements contradict each other, or there are none
   */
  public ByteString finish(@Nullable CollectionHeader header) {
    insertBuffered(header);
    if (failure != null) {
      throw failure;
    }
    if (root == null) {
      throw new DumpException("it has no elements");
    }
    return root.value();
  }

  public boolean hasGroups() {
    return hasGroups;
  }

  public long partBytes() {
    return pages.bytes();
  }

  /** Returns the pages of the finished value, in the order of their numbers. */
  public Iterator<PartEdit> parts() {
    return IntStream.range(1, pages.end())
        .mapToObj(
            number -> PartEdit.newBuilder().setNumber(number).setContent(pages.get(number)).build())
        .filter(part -> !part.getContent().isEmpty())
        .iterator();
  }

  private void insertBuffered(@Nullable CollectionHeader header) {
    // One insertion holds every page that it changes. So a large tree gets small pieces, which are
    // sorted to change neighbouring pages.
    boolean isLarge = pages.bytes() > memoryBytes;
    List<Element> rest = isLarge ? inTreeOrder() : buffered;
    try {
      for (boolean isLast = failure != null; !isLast; ) {
        int count = isLarge ? Element.firstPiece(rest) : rest.size();
        isLast = count == rest.size();
        ElementTransfer.of(type, new LocalView(), KEY)
            .add(rest.subList(0, count), isLast ? header : null);
        rest = rest.subList(count, rest.size());
      }
    } catch (DumpException e) {
      failure = e;
    }
    buffered.clear();
    bufferedBytes = 0;
  }

  /** The sort is stable, so the last of several elements with one name still wins. */
  private List<Element> inTreeOrder() {
    ToLongFunction<ByteString> places =
        root == null || !type.isByHash() ? null : StoredCollection.placesIn(root);
    if (places == null) {
      return buffered;
    }
    record Placed(long place, Element element) {}
    return buffered.stream()
        .map(element -> new Placed(places.applyAsLong(name(element)), element))
        .sorted(Comparator.comparingLong(Placed::place))
        .map(Placed::element)
        .toList();
  }

  private static ByteString name(Element element) {
    return switch (element) {
      case Element.Field field -> field.name();
      case Element.Scored scored -> scored.member();
      default -> ((Element.Value) element).value();
    };
  }

  @Override
  public void close() {
    pages.close();
  }

  private final class LocalView extends TreeView {
    @Override
    public @Nullable Item get(ByteString key) {
      return root;
    }

    @Override
    public void put(ByteString key, KeyType type, ByteString value, long expiresAtMillis) {
      update(key, type, value);
    }

    @Override
    public void update(ByteString key, KeyType type, ByteString value) {
      root = new Item(type, value, 0);
    }

    @Override
    public ByteString part(ByteString key, long number, long stamp) {
      return pages.get(Math.toIntExact(number));
    }

    @Override
    public void prefetchPart(ByteString key, long number, long stamp) {}

    @Override
    public void putPart(ByteString key, long number, ByteString before, ByteString after) {
      pages.put(Math.toIntExact(number), after);
    }

    @Override
    public void deletePart(ByteString key, long number) {
      pages.put(Math.toIntExact(number), ByteString.EMPTY);
    }

    @Override
    public long newStamp() {
      return stamps.nextLong();
    }
  }
}
