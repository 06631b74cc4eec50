package dev.flotilla.redis.rdb;

import java.util.Locale;

/**
 * What bounds the memory of one value.
 *
 * @param elementBytes of a string, a member, a field, a value, and a stream's entry
 * @param groupBytes of the consumers and pending entries of one consumer group. The format names
 *     each pending entry twice, so a whole group is held.
 */
public record RdbLimits(int elementBytes, long groupBytes) {
  /** What a pending entry counts towards {@link #groupBytes}. */
  static final int PENDING_BYTES = 40;

  /** What a consumer counts beside its name. */
  static final int CONSUMER_BYTES = 256;

  String tooLarge() {
    return String.format(Locale.ROOT, "it has a value of more than %,d bytes", elementBytes);
  }

  String tooManyPending() {
    return String.format(
        Locale.ROOT,
        "a consumer group has more than %,d pending entries, or too many consumers",
        groupBytes / PENDING_BYTES);
  }
}
