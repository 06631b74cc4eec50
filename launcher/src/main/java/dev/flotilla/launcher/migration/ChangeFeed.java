package dev.flotilla.launcher.migration;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Tells which keys of a source change. */
interface ChangeFeed extends AutoCloseable {
  /** For a source whose writers have stopped. */
  ChangeFeed NONE = Batch::new;

  /** What has changed between two calls of {@link #take}. */
  final class Batch {
    private static final long MAX_BYTES = 16 << 20;
    private static final int ENTRY_BYTES = 96;

    final Map<Integer, Set<ByteString>> keys = new TreeMap<>();

    /** Whether keys are missing, so that only a comparison finds all changes. */
    boolean isIncomplete;

    /** Whether a client has changed a key; expiry does not count. */
    boolean hasWrites;

    private long bytes;

    void add(int database, ByteString key, boolean hasExpired) {
      hasWrites |= !hasExpired;
      if (bytes > MAX_BYTES) {
        isIncomplete = true;
      } else if (keys.computeIfAbsent(database, _ -> new LinkedHashSet<>()).add(key)) {
        bytes += key.size() + ENTRY_BYTES;
      }
    }
  }

  /** Begins to collect changes. */
  default void subscribe() throws IOException, CopyException {}

  /** After this, {@link #take} has no write that was made before the operator ended the copy. */
  default void beginComparison() throws IOException, CopyException {}

  Batch take() throws IOException, CopyException, InterruptedException;

  @Override
  default void close() {}
}
