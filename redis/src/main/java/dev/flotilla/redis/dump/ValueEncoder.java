package dev.flotilla.redis.dump;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.LimitExceeded;
import dev.flotilla.redis.view.ValueSizes;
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
 * Builds the stored form of one Redis value locally, so that an import sends each page once instead
 * of rewriting it whenever another of its elements arrives. Memory is bounded by spilling pages to
 * a temporary file, so methods may throw {@link UncheckedIOException}.
 */
public final class ValueEncoder implements AutoCloseable {
  private static final long DEFAULT_MEMORY_BYTES = 24 << 20;

  /** The approximate heap overhead of a buffered element. */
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
  private boolean hasConsumerGroups;
  private ValueSizes valueSizes = ValueSizes.INLINE;

  /**
   * Creates an encoder with the default memory limit. {@code tempFileFactory} opens an empty
   * temporary file that is deleted when it is closed.
   */
  public ValueEncoder(
      KeyType type, RandomGenerator stamps, Supplier<SeekableByteChannel> tempFileFactory) {
    this(type, stamps, tempFileFactory, DEFAULT_MEMORY_BYTES);
  }

  /** Creates an encoder that limits buffered elements and pages to {@code memoryBytes} each. */
  ValueEncoder(
      KeyType type,
      RandomGenerator stamps,
      Supplier<SeekableByteChannel> tempFileFactory,
      long memoryBytes) {
    this.type = type;
    this.stamps = stamps;
    this.memoryBytes = memoryBytes;
    this.pages = new PageFile(tempFileFactory, memoryBytes);
  }

  /**
   * Adds an element. An invalid element is reported only by {@link #finish}, so that the caller
   * still reads its input to the end of the value.
   */
  public void add(Element element) {
    if (bufferedBytes > memoryBytes) {
      insertBuffered(null);
    }
    if (Element.nameBytes(type, element) > ValueLimits.MAX_BYTES) {
      failure = new DumpException("it has a field or member of more than 4 MiB");
    }
    buffered.add(element);
    bufferedBytes +=
        element.bytes()
            + (long) ELEMENT_OVERHEAD_BYTES
                * (element instanceof Element.Entry entry ? 1 + entry.fields().size() : 1);
    hasConsumerGroups |= element instanceof Element.GroupElement;
  }

  /**
   * Completes the value and returns its root, which for a string is the string itself.
   *
   * @param header the collection's metadata, or null to derive it from the elements
   * @throws DumpException if the elements are inconsistent, or there are none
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

  public boolean hasConsumerGroups() {
    return hasConsumerGroups;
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

  /** Returns a page of the finished value, or no bytes if there is none with that number. */
  public ByteString part(long number) {
    return number < pages.end() ? pages.get((int) number) : ByteString.EMPTY;
  }

  private void insertBuffered(@Nullable CollectionHeader header) {
    // An insertion keeps every page that it changes in memory. A large tree is therefore filled in
    // small chunks, sorted so that each chunk changes adjacent pages.
    boolean isLarge = pages.bytes() > memoryBytes;
    List<Element> rest = isLarge ? inTreeOrder() : buffered;
    try {
      for (boolean isLast = failure != null; !isLast; ) {
        int count = isLarge ? Element.firstChunkSize(rest) : rest.size();
        isLast = count == rest.size();
        ElementTransfer.of(type, new LocalView(), KEY)
            .add(rest.subList(0, count), isLast ? header : null);
        rest = rest.subList(count, rest.size());
      }
    } catch (DumpException e) {
      failure = e;
    } catch (LimitExceeded e) {
      failure = new DumpException("its value is larger than limits.value-bytes");
    }
    buffered.clear();
    bufferedBytes = 0;
  }

  /**
   * Returns the buffered elements in tree order. The sort is stable, so the last of several
   * elements with the same name still wins.
   */
  private List<Element> inTreeOrder() {
    ToLongFunction<ByteString> sortKeys =
        root == null || !type.isHashOrdered() ? null : StoredCollection.hashFunctionOf(root);
    if (sortKeys == null) {
      return buffered;
    }
    record KeyedElement(long sortKey, Element element) {}
    return buffered.stream()
        .map(element -> new KeyedElement(sortKeys.applyAsLong(name(element)), element))
        .sorted(Comparator.comparingLong(KeyedElement::sortKey))
        .map(KeyedElement::element)
        .toList();
  }

  private static ByteString name(Element element) {
    return switch (element) {
      case Element.Field field -> field.name();
      case Element.Scored scored -> scored.member();
      default -> ((Element.Value) element).value();
    };
  }

  /** Allows large values, as far as the target does. */
  public void allow(ValueSizes sizes) {
    valueSizes = sizes;
  }

  /** Returns the stored type of the finished value, which for a string depends on its size. */
  public KeyType type() {
    return root == null ? type : root.type();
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
    public ValueSizes valueSizes() {
      return valueSizes;
    }

    @Override
    public long newStamp() {
      return stamps.nextLong();
    }
  }
}
