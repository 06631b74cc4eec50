package dev.flotilla.transfer.resp;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A Redis-compatible server's clock, extrapolated from one TIME reply. A live migration of keys
 * between servers expresses expiry times and stream delivery times on the target server's clock. A
 * target that rejects TIME is sent TTLs instead of absolute times.
 */
public final class TargetClock implements LongSupplier {
  private final LongSupplier nanoTime;
  private final long startNanos;
  private final long startMillis;
  private final boolean hasServerTime;

  /** Creates a clock from the reply to TIME, or from the local time if that was rejected. */
  public TargetClock(Reply time, LongSupplier nanoTime, long localMillis) {

    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
    this.hasServerTime = time instanceof Reply.Array parts && parts.items().size() == 2;
    this.startMillis =
        hasServerTime ? number(time, 0) * 1_000 + number(time, 1) / 1_000 : localMillis;
  }

  private static long number(Reply time, int index) {
    return Integers.parse(RedisReplies.bytes(RedisReplies.item(time, index))).orElse(0);
  }

  @Override
  public long getAsLong() {
    return startMillis + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos);
  }

  boolean hasServerTime() {
    return hasServerTime;
  }
}
