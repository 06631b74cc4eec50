package dev.flotilla.redis.rdb;

import dev.flotilla.redis.tree.CollectionHeader;
import org.jspecify.annotations.Nullable;

/**
 * What is known of a value once all its elements are read.
 *
 * @param elements how many were passed on
 * @param header null unless the type has one
 * @param problem why it cannot be stored, so that the elements passed on are only some of them
 * @param hasExpiredFields whether fields were left out because they have expired
 */
public record RdbValue(
    long elements,
    @Nullable CollectionHeader header,
    @Nullable String problem,
    boolean hasExpiredFields) {
  /** Redis loads no key for such a value. */
  public boolean isEmpty() {
    return elements == 0 && header == null;
  }
}
