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
  public interface Holder {
    Supplier<@Nullable ByteString> hold(ByteString value);
  }

  private record Held(Supplier<@Nullable ByteString> value, int bytes) {}

  private final long maxBytes;
  private final Holder holder;
  private final SequencedMap<Long, Held> values = new LinkedHashMap<>();
  private long bytes;
  private long lastNumber;

  /** Creates a cache with strong references, in which only newer values evict a value. */
  LargeValues(long maxBytes) {
    this(maxBytes, value -> () -> value);
  }

  public LargeValues(long maxBytes, Holder holder) {
    this.holder = holder;
    this.maxBytes = Math.max(MIN_BYTES, maxBytes);
  }

  static boolean isLarge(ByteString value) {
    return value.size() > ValueLimits.EARLIER_BYTES;
  }

  /** Adds a value and returns its id. */
  synchronized long add(ByteString value) {
    values.put(++lastNumber, new Held(holder.hold(value), value.size()));
    bytes += value.size();
    while (bytes > maxBytes) {
      bytes -= values.pollFirstEntry().getValue().bytes;
    }
    return lastNumber;
  }

  /** Returns the value with the given id, or null if it has been evicted. */
  synchronized @Nullable ByteString get(long number) {
    Held held = values.get(number);
    return held == null ? null : held.value.get();
  }
}
