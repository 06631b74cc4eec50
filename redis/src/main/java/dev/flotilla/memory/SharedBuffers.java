package dev.flotilla.memory;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets the receivers of an event share one copy of it, which {@link Account#EVENTS} counts until
 * the last of them has closed its reference. Thread-safe.
 */
public final class SharedBuffers<T> {
  /** The size below which an event that exists once anyway is not worth a reservation. */
  public static final int MIN_BYTES = 1 << 10;

  private final MemoryPool pool;
  private final ToLongFunction<T> weigher;

  // Guarded by this.
  private final Map<Object, Buffer> buffers = new HashMap<>();

  public SharedBuffers(MemoryPool pool, ToLongFunction<T> weigher) {
    this.pool = pool;
    this.weigher = weigher;
  }

  /**
   * Returns a reference to the buffer of an event, and creates that even beyond the limits.
   *
   * @param key equal for the same event in the same format
   * @param caller whose share counts a new buffer
   */
  public Buffer retain(Object key, @Nullable String caller, Supplier<T> create) {
    Buffer buffer;
    synchronized (this) {
      buffer = buffers.computeIfAbsent(key, unused -> new Buffer(key, create.get(), caller));
      buffer.references++;
    }
    buffer.memory.resize(weigher.applyAsLong(buffer.content));
    return buffer;
  }

  /** Like {@link #retain}, but returns null if the event is new and does not fit. */
  public @Nullable Buffer tryRetain(Object key, T content) {
    synchronized (this) {
      if (!buffers.containsKey(key)
          && pool.open(Account.EVENTS).available() < weigher.applyAsLong(content)) {
        return null;
      }
    }
    return retain(key, null, () -> content);
  }

  /** A reference-counted event. Close it once for each time that it was retained. */
  public final class Buffer implements AutoCloseable {
    public final T content;
    private final Object key;
    private final MemoryPool.Reservation memory;
    private int references;

    private Buffer(Object key, T content, @Nullable String caller) {
      this.key = key;
      this.content = content;
      this.memory = pool.open(Account.EVENTS, caller);
    }

    @Override
    public void close() {
      synchronized (SharedBuffers.this) {
        if (--references > 0) {
          return;
        }
        buffers.remove(key);
      }
      memory.close();
    }
  }
}
