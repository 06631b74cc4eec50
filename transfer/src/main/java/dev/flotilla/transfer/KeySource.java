package dev.flotilla.transfer;

import org.jspecify.annotations.Nullable;

/**
 * The input of an import or export, such as a file, a cluster or a Redis server. Methods may throw
 * {@link TransferException}.
 */
public interface KeySource {
  /**
   * Returns the next item, or null at the end. Any unread elements of the previous key's value are
   * skipped.
   */
  @Nullable SourceItem next();

  /**
   * Returns the estimated fraction of the source that has been read, from 0 to 1, or 0 if it is
   * unknown.
   */
  default double fractionRead() {
    return 0;
  }
}
