package dev.flotilla.transfer.live;

import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;

/**
 * Caches the element hashes of long lists in the target, so that syncing a list's next change need
 * not read the target's copy. Any other write to that copy must remove its entry.
 */
final class ListHashCache {
  private static final long[] UNKNOWN = {};

  private final SequencedMap<DatabaseKey, long[]> lists = new LinkedHashMap<>();
  private long maxBytes;
  private long bytes;

  void setLimit(long limitBytes) {
    maxBytes = limitBytes;
  }

  void put(DatabaseKey key, long[] hashes) {
    remove(key);
    lists.put(key, hashes);
    bytes += (long) Long.BYTES * hashes.length;
    while (bytes > maxBytes) {
      remove(lists.firstEntry().getKey());
    }
  }

  /** Removes and returns a list's hashes, or returns an empty array if the list is not cached. */
  long[] remove(DatabaseKey key) {
    long[] hashes = Objects.requireNonNullElse(lists.remove(key), UNKNOWN);
    bytes -= (long) Long.BYTES * hashes.length;
    return hashes;
  }

  void clear() {
    lists.clear();
    bytes = 0;
  }
}
