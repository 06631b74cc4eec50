package dev.flotilla.redis.rdb;

import java.util.Locale;

/**
 * The limits that bound the memory needed to read or write one RDB value.
 *
 * @param maxElementBytes the maximum size of a string, a member, a hash field or its value, or a
 *     stream entry
 * @param maxConsumerGroupBytes the maximum memory for the consumers and pending entries of one
 *     consumer group. The format lists each pending entry twice, so a whole group must be buffered.
 */
public record RdbLimits(int maxElementBytes, long maxConsumerGroupBytes) {
  /** The bytes that a pending entry counts towards {@link #maxConsumerGroupBytes}. */
  static final int PENDING_BYTES = 40;

  /** What a consumer counts towards {@link #maxConsumerGroupBytes}, besides its name. */
  static final int CONSUMER_BYTES = 256;

  public String tooLargeMessage() {
    return String.format(Locale.ROOT, "it has a value of more than %,d bytes", maxElementBytes);
  }

  String tooManyPendingMessage() {
    return String.format(
        Locale.ROOT,
        "a consumer group has more than %,d pending entries, or too many consumers",
        maxConsumerGroupBytes / PENDING_BYTES);
  }
}
