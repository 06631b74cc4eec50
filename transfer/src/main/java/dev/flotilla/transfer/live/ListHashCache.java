package dev.flotilla.transfer.live;

import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;

/**
 * Holds the hashes of the elements of long lists in the target, so that the next change of a list
 * need not read its copy. Any other write to the copy must remove its entry.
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

  /** Returns the removed hashes; none if the list is unknown. */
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
