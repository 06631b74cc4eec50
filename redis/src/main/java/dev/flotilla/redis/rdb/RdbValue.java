package dev.flotilla.redis.rdb;

import dev.flotilla.redis.tree.CollectionHeader;
import org.jspecify.annotations.Nullable;

/**
 * A summary of an RDB value, available once all its elements have been passed to a consumer.
 *
 * @param header a stream's metadata, or null for other types
 * @param rejectionReason why the value cannot be stored, in which case the consumer received only
 *     some elements; otherwise null
 * @param isTooLarge whether that reason is the limit on the size of an element
 * @param hasExpiredFields whether expired hash fields were skipped
 * @param changeReason how the elements differ from the value, or null if they do not
 */
public record RdbValue(
    long elements,
    @Nullable CollectionHeader header,
    @Nullable String rejectionReason,
    boolean isTooLarge,
    boolean hasExpiredFields,
    @Nullable String changeReason) {
  public static final String LOST_PRODUCERS = "the IDs that XADD IDMP remembers are not kept";

  /** Returns whether the value has no content, in which case Redis does not create its key. */
  public boolean isEmpty() {
    return elements == 0 && header == null;
  }
}
