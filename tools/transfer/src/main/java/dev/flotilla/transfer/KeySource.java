package dev.flotilla.transfer;

import org.jspecify.annotations.Nullable;

/**
 * The input of an import or export, such as a file, a cluster or a Redis server. Methods may throw
 * {@link TransferException}.
 */
public interface KeySource {
  /** Returns the next item, or null at the end. Unread elements of the last key are skipped. */
  @Nullable SourceItem next();

  /** Returns, after the last item, the highest revision that the source has given out, or 0. */
  default long highestRevision() {
    return 0;
  }

  /** Returns the estimated fraction of the source that has been read, or 0 if it is unknown. */
  default double fractionRead() {
    return 0;
  }
}
