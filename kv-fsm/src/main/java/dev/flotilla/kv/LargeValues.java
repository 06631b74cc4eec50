package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.operation.ValueLimits;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A process-wide FIFO cache for the large values of recent writes. A single large value would evict
 * everything else from a group's {@link ChangeHistory} (the buffer that watches read), or not fit
 * at all. All histories therefore keep such values here, within a memory budget that does not grow
 * with the number of groups. Thread-safe.
 */
public final class LargeValues {
  /** The minimum budget, which retains a value while two more of the maximum size are written. */
  private static final long MIN_BYTES = 3L * ValueLimits.MAX_BYTES;

  /** Wraps a value in a reference that may be cleared when the process runs short of memory. */
  @FunctionalInterface
  public interface ReferenceFactory {
    Supplier<@Nullable ByteString> wrap(ByteString value);
  }

  private record CachedValue(Supplier<@Nullable ByteString> value, int bytes) {}

  private final long maxBytes;
  private final ReferenceFactory references;
  private final SequencedMap<Long, CachedValue> values = new LinkedHashMap<>();
  private long bytes;
  private long lastId;

  /** Creates a cache with strong references, in which only newer values evict a value. */
  LargeValues(long maxBytes) {
    this(maxBytes, value -> () -> value);
  }

  public LargeValues(long maxBytes, ReferenceFactory references) {
    this.references = references;
    this.maxBytes = Math.max(MIN_BYTES, maxBytes);
  }

  /** Returns whether the value exceeds 1 MiB, the size limit before release 0.5. */
  static boolean isLarge(ByteString value) {
    return value.size() > ValueLimits.LEGACY_MAX_BYTES;
  }

  /** Adds a value and returns its id. */
  synchronized long add(ByteString value) {
    values.put(++lastId, new CachedValue(references.wrap(value), value.size()));
    bytes += value.size();
    while (bytes > maxBytes) {
      bytes -= values.pollFirstEntry().getValue().bytes;
    }
    return lastId;
  }

  /** Returns the value with the given id, or null if it has been evicted. */
  synchronized @Nullable ByteString get(long id) {
    CachedValue cached = values.get(id);
    return cached == null ? null : cached.value.get();
  }
}
