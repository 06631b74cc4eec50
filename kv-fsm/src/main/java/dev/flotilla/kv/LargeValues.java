package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.operation.ValueLimits;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The large values of recent changes. One of them would displace all else in a {@link
 * ChangeHistory}, or not fit at all. So the histories of a process keep them here, in a budget that
 * does not grow with the number of groups. The oldest value goes first. Thread-safe.
 */
public final class LargeValues {
  /** The least budget. A value stays while two more of the largest size are written. */
  private static final long MIN_BYTES = 3L * ValueLimits.MAX_BYTES;

  /** Keeps a value for as long as the process can afford it. */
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

  /** Only later values displace one. */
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

  /** Returns the value's number. */
  synchronized long add(ByteString value) {
    values.put(++lastNumber, new Held(holder.hold(value), value.size()));
    bytes += value.size();
    while (bytes > maxBytes) {
      bytes -= values.pollFirstEntry().getValue().bytes;
    }
    return lastNumber;
  }

  /** Null if it is gone. */
  synchronized @Nullable ByteString get(long number) {
    Held held = values.get(number);
    return held == null ? null : held.value.get();
  }
}
