package dev.flotilla.transfer.live;

import java.util.Optional;

/** Tells which keys of a server change. */
public interface ChangeFeed extends AutoCloseable {
  /** The feed of a source whose writers have stopped. */
  ChangeFeed NONE = _ -> new ChangeBatch(0);

  /** Begins to collect changes, in batches of up to so many bytes. */
  default void subscribe(long maxBytes) {}

  /** Returns why changes could escape this feed unnoticed, as a clause; empty if none can. */
  default Optional<String> blindSpot() {
    return Optional.empty();
  }

  /** Returns whether commands such as XACK are reported too. */
  default boolean reportsConsumerGroups() {
    return false;
  }

  /** Stops reporting losses that are only suspected, once a full comparison decides anyway. */
  default void ignoreStatistics() {}

  /** Drops the changes so far, which a full comparison is about to find anyway. */
  default void skipToNow() throws InterruptedException {
    take(true);
  }

  /**
   * @param upToNow whether the batch must have all changes that were made before this call
   */
  ChangeBatch take(boolean upToNow) throws InterruptedException;

  @Override
  default void close() {}
}
