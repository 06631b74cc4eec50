package dev.flotilla.transfer;

import org.jspecify.annotations.Nullable;

/**
 * A sequence of keys: a file, a cluster or a Redis. Methods may throw {@link TransferException}.
 */
public interface KeySource {
  /** Returns null at the end. Whatever is unread of the previous key's value is skipped. */
  @Nullable SourceItem next();

  /** Estimates the share of the source that has been read, from 0 to 1; 0 if it is unknown. */
  default double fractionRead() {
    return 0;
  }
}
