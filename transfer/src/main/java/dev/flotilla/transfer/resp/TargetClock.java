package dev.flotilla.transfer.resp;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time of a copy's target, in which the expiry and delivery times of its keys are expressed. A
 * target that refuses TIME gets times to live instead of instants.
 */
public final class TargetClock implements LongSupplier {
  private final LongSupplier nanoTime;
  private final long startNanos;
  private final long startMillis;
  private final boolean isKnown;

  /**
   * @param time the answer to TIME
   * @param localMillis stands in if the target does not tell its time
   */
  public TargetClock(Reply time, LongSupplier nanoTime, long localMillis) {

    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
    this.isKnown = time instanceof Reply.Array parts && parts.items().size() == 2;
    this.startMillis = isKnown ? number(time, 0) * 1_000 + number(time, 1) / 1_000 : localMillis;
  }

  private static long number(Reply time, int index) {
    return Integers.parse(RedisReplies.bytes(RedisReplies.item(time, index))).orElse(0);
  }

  @Override
  public long getAsLong() {
    return startMillis + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos);
  }

  boolean isKnown() {
    return isKnown;
  }
}
