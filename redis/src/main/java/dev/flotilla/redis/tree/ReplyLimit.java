package dev.flotilla.redis.tree;

import dev.flotilla.redis.view.LimitExceeded;

/** Bounds the elements that one command holds in memory. */
public final class ReplyLimit {
  public static final long MAX_ELEMENTS = 1_000_000;
  public static final long MAX_BYTES = 32 << 20;

  private ReplyLimit() {}

  /**
   * @throws LimitExceeded if there are too many elements or bytes
   */
  public static void require(long elements, long bytes) {
    if (elements > MAX_ELEMENTS) {
      throw new LimitExceeded(
          "ERR the command exceeds the limit of 1000000 elements; use smaller ranges or a scan");
    }
    if (bytes > MAX_BYTES) {
      throw new LimitExceeded(
          "ERR the command exceeds the limit of 32 MiB of elements; use smaller ranges or a scan");
    }
  }
}
