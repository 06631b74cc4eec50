package dev.flotilla.transfer.live;

import java.util.Optional;

/** Reports which keys change on the source of a live Redis migration (change data capture). */
public interface ChangeFeed extends AutoCloseable {
  /** An empty feed, for a source whose writers have already stopped. */
  ChangeFeed NONE = _ -> new ChangeBatch(0);

  /** Starts collecting changes, in batches of at most {@code maxBytes} of memory. */
  default void subscribe(long maxBytes) {}

  /** Returns why this feed could miss changes without noticing, as a clause, or empty. */
  default Optional<String> unreliableReason() {
    return Optional.empty();
  }

  /** Returns whether the feed also reports changes to consumer groups, such as XACK. */
  default boolean reportsConsumerGroups() {
    return false;
  }

  /**
   * Stops polling the source's command statistics for changes without a notification, such as
   * FLUSHDB. That is unnecessary once the migration must compare all keys anyway.
   */
  default void ignoreStatistics() {}

  /** Discards the changes collected so far, which an upcoming full comparison will find anyway. */
  default void skipToNow() throws InterruptedException {
    take(/* upToNow= */ true);
  }

  /**
   * Returns the changes collected since the previous call. With {@code upToNow}, they must include
   * all changes that were made before this call.
   */
  ChangeBatch take(boolean upToNow) throws InterruptedException;

  @Override
  default void close() {}
}
