package dev.flotilla.balancer.http;

import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.memory.SharedBuffers;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * A response body that carries events which other clients may get too. An event is encoded once for
 * each format, and its receivers share the {@link SharedBuffers buffer}. Thread-safe.
 */
public final class EventStream {
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The estimated heap of a watch on sharded keys, and of its part in one group. */
  private static final int WATCH_BYTES = 1 << 10;

  private static final int GROUP_WATCH_BYTES = 300;

  private record Key(String format, Object event) {}

  public final ChunkedBody body = new ChunkedBody();
  private final Permit permit;
  private final AtomicBoolean awaitsMemory = new AtomicBoolean();

  /** Creates a stream that ends with the permit. */
  public EventStream(Permit permit) {
    this.permit = permit;
    permit.holdings().add(body);
  }

  /** Counts the request as a watch on so many groups. Fails with 429 if too many are open. */
  public void admitWatch(int groups) {
    if (!permit.tryStartWaiting(WATCH_BYTES + (long) groups * GROUP_WATCH_BYTES)) {
      throw HttpProblem.overloaded("too many watches are open");
    }
  }

  /** Returns whether receivers that do not read keep others from getting new events. */
  static boolean isMemoryShort(MemoryPool pool) {
    return pool.usedBytes(Account.EVENTS) > pool.plan().callerLimit(Account.EVENTS) / 2;
  }

  /** Sets the callback to run when {@link #isReady} may have become true again. */
  public void onReady(Runnable action) {
    body.onReady(() -> {
      awaitsMemory.set(false);
      if (!body.isClosed()) {
        action.run();
      }
    });
  }

  /** Returns whether the client keeps up, and there is memory for another event. */
  public boolean isReady() {
    if (!body.isReady()) {
      return false;
    }
    MemoryPool pool = permit.pool();
    // A slow client leaves scarce memory to the others.
    if (!isMemoryShort(pool)
        || (!body.isLagging()
            && pool.open(Account.EVENTS, permit.caller().shareName()).available() > 0)) {
      return true;
    }
    if (awaitsMemory.compareAndSet(false, true)) {
      body.retryAfter(RETRY_NANOS);
    }
    return false;
  }

  /**
   * Writes a message that consists of a shared event and parts that differ between receivers.
   *
   * @param event equal for all receivers whose encoder returns the same bytes in this format
   * @param head returns what precedes the event, given the length of its encoding
   */
  public void write(
      String format,
      Object event,
      Supplier<byte[]> encoder,
      IntFunction<byte[]> head,
      byte[] tail) {
    SharedBuffers<byte[]>.Buffer shared =
        permit.encodedEvents().retain(new Key(format, event), permit.caller().shareName(), encoder);
    body.write(head.apply(shared.content.length), shared, tail);
  }
}
