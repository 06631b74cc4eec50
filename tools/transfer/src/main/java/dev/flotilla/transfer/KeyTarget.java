package dev.flotilla.transfer;

import com.google.protobuf.ByteString;

/**
 * The destination of an import or export. A target records each key's outcome in the {@link
 * CopyReport}, and throws {@link TransferException} if the copy cannot continue.
 */
public interface KeyTarget {
  /**
   * Reads and writes the key's value, possibly asynchronously. If reading throws, it is omitted.
   */
  void write(SourceKey key);

  /** Writes a Redis function library, given as source code. */
  void writeLibrary(ByteString code);

  /** Makes later revisions exceed this one, because clients use them as fencing tokens. */
  default void raiseRevisions(long highest) {}

  /** Waits for the pending writes. Called when the source has failed. */
  default void flush() {}

  /** Completes the target after the last key. Otherwise an output file is detectably incomplete. */
  void finish();
}
