package dev.flotilla.balancer.http;

import dev.flotilla.memory.MemoryPool;
import java.util.concurrent.TimeUnit;

/**
 * The times after which slow senders and readers are disconnected. After a grace period a request
 * must arrive, and a response must be read, at {@link #MIN_BYTES_PER_SECOND} on average.
 */
final class ClientTimeouts {
  /** The idle timeout, which exceeds the 60 s after which common proxies close connections. */
  static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(75);

  static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long MIN_BYTES_PER_SECOND = 16 << 10;
  static final long NANOS_PER_BYTE = TimeUnit.SECONDS.toNanos(1) / MIN_BYTES_PER_SECOND;

  private ClientTimeouts() {}

  /** Returns how much longer a streamed body may wait for a client that reads nothing. */
  static long remainingNanos(ChunkedBody body, MemoryPool memory, long nowNanos) {
    long extraNanos =
        EventStream.isMemoryShort(memory)
            ? 0
            : Math.min(body.unsentBytes() * NANOS_PER_BYTE, IDLE_NANOS - GRACE_NANOS);
    return GRACE_NANOS + extraNanos - body.stalledNanos(nowNanos);
  }
}
