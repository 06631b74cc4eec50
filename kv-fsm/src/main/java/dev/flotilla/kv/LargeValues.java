package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.state.RecordHash;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A process-wide FIFO cache for the large values of recent writes. A single large value would evict
 * everything else from a group's {@link ChangeHistory}, or not fit at all. All histories therefore
 * keep such values here, in a budget that does not grow with the number of groups. A second budget
 * of that size holds the large strings of which pages were read last. Thread-safe.
 */
public final class LargeValues {
  /** The minimum budget, which retains a value while two more of the maximum size are written. */
  private static final long MIN_BYTES = 3L * ValueLimits.MAX_BYTES;

  private static final int MIN_LARGE_BYTES = 4 << 10;

  /** A smaller value counts as this large, which covers its entry. */
  private static final int MIN_ENTRY_BYTES = 256;

  private static final int MIN_SHARED_PAGE_BYTES = 16 << 10;

  /** Wraps a value in a reference that may be cleared when the process runs short of memory. */
  @FunctionalInterface
  public interface ReferenceFactory {
    Supplier<@Nullable ByteString> wrap(ByteString value);
  }

  private record CachedValue(Supplier<@Nullable ByteString> value, int bytes) {}

  /** An encoded page of events, which depends only on the query and the replica's applied index. */
  private record Page(Object owner, long index, byte[] query, byte[] result) {}

  private record Version(ByteString key, long changeRevision, RecordHash hash) {}

  private volatile @Nullable Page lastPage;

  private final long maxBytes;
  private final ReferenceFactory references;
  private final ValueRing written;
  private final SequencedMap<Version, CachedValue> reads = new LinkedHashMap<>();
  private long readBytes;

  /** Creates a cache on the heap, in which only newer values evict a value. */
  LargeValues(long maxBytes) {
    this(maxBytes, ByteBuffer::allocate, value -> () -> value);
  }

  /**
   * Creates a cache.
   *
   * @param allocator allocates memory for the written values, which is never released
   * @param references wraps the values that were read
   */
  public LargeValues(
      long maxBytes, IntFunction<ByteBuffer> allocator, ReferenceFactory references) {
    this.references = references;
    this.maxBytes = Math.max(MIN_BYTES, maxBytes);
    this.written = new ValueRing(this.maxBytes, allocator);
  }

  /** Returns whether a value is kept here rather than in a history of the given size. */
  static boolean isLarge(ByteString value, int historyBytes) {
    return value.size() > Math.max(MIN_LARGE_BYTES, historyBytes / 8);
  }

  /** Keeps the last large page, so that all watchers of one write get the same array. */
  void offerPage(Object owner, long index, byte[] query, byte[] result) {
    if (result.length > MIN_SHARED_PAGE_BYTES) {
      lastPage = new Page(owner, index, query, result);
    }
  }

  /** Returns the result of the last large page if that answered the same query, or else null. */
  byte @Nullable [] page(Object owner, long index, byte[] query) {
    Page page = lastPage;
    return page != null
            && page.owner.equals(owner)
            && page.index == index
            && Arrays.equals(page.query, query)
        ? page.result
        : null;
  }

  /** Adds a value and returns its id. */
  long add(ByteString value) {
    return written.add(value);
  }

  /** Returns the value of a stored string, which is loaded unless it was read recently. */
  ByteString read(ByteString key, DataRecord string) {
    Version version = new Version(key, string.changeRevision(), string.hash());
    ByteString value;
    synchronized (this) {
      CachedValue cached = reads.get(version);
      value = cached == null ? null : cached.value.get();
    }
    if (value == null) {
      value = string.value();
      remember(version, value);
    }
    return value;
  }

  private synchronized void remember(Version version, ByteString value) {
    CachedValue entry =
        new CachedValue(references.wrap(value), Math.max(value.size(), MIN_ENTRY_BYTES));
    CachedValue replaced = reads.putLast(version, entry);
    readBytes += entry.bytes - (replaced == null ? 0 : replaced.bytes);
    while (readBytes > maxBytes) {
      readBytes -= reads.pollFirstEntry().getValue().bytes;
    }
  }

  /** Returns the value with the given id, or null if it has been evicted. */
  @Nullable ByteString get(long id) {
    return written.get(id);
  }
}
