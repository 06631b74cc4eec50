package dev.flotilla.transfer;

import com.google.protobuf.ByteString;

/**
 * The destination of a copy. A target tells the {@link CopyReport} what became of each key, and
 * throws {@link TransferException} if the copy cannot go on.
 */
public interface KeyTarget {
  /**
   * Reads the key's value and writes it, perhaps later. If the read throws, the key is left out.
   */
  void write(SourceKey key);

  void writeLibrary(ByteString code);

  /** Waits for the writes so far, when the source has failed. */
  default void flush() {}

  /** Completes the target after the last key. An unfinished file is recognisably incomplete. */
  void finish();
}
