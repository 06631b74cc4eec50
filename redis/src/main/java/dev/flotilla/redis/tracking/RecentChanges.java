package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/** The last change of each key that has just changed, for the reads that are under way. */
final class RecentChanges {

  private static final long MAX_BYTES = 4 << 20;

  /** About what an entry takes beyond the name. */
  private static final int ENTRY_BYTES = 128;

  private record Change(long arrival, long revision) {}

  private final SequencedMap<ByteString, Change> byKey = new LinkedHashMap<>();
  private long bytes;

  /** Nothing is known of the changes that have arrived up to then. */
  private long lastDropped;

  /**
   * @param arrival rises with each call
   */
  void add(ByteString key, long revision, long arrival) {
    if (byKey.putLast(key, new Change(arrival, revision)) == null) {
      bytes += ENTRY_BYTES + key.size();
    }
    while (bytes > MAX_BYTES) {
      Map.Entry<ByteString, Change> oldest = byKey.pollFirstEntry();
      bytes -= ENTRY_BYTES + oldest.getKey().size();
      lastDropped = oldest.getValue().arrival;
    }
  }

  /** Whether a change that is newer than this revision may have arrived since then. */
  boolean mayHave(ByteString key, long revision, long since) {
    Change last = byKey.get(key);
    return last == null ? lastDropped > since : last.arrival > since && last.revision > revision;
  }
}
