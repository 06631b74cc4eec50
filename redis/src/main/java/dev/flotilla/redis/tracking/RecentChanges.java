package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * A size-bounded record of the latest change to each recently changed key. CLIENT TRACKING uses it
 * to detect changes that raced with a read in flight. Arrival times come from a logical clock.
 */
final class RecentChanges {

  private static final long MAX_BYTES = 4 << 20;

  /** The estimated memory of an entry, excluding its key. */
  private static final int ENTRY_BYTES = 128;

  private record Change(long arrival, long revision) {}

  private final SequencedMap<ByteString, Change> byKey = new LinkedHashMap<>();
  private long bytes;

  /** The arrival time of the last evicted change. Changes up to this time are no longer known. */
  private long lastEvictedArrival;

  /** Records a change. The {@code arrival} time must increase with each call. */
  void add(ByteString key, long revision, long arrival) {
    if (byKey.putLast(key, new Change(arrival, revision)) == null) {
      bytes += ENTRY_BYTES + key.size();
    }
    while (bytes > MAX_BYTES) {
      Map.Entry<ByteString, Change> oldest = byKey.pollFirstEntry();
      bytes -= ENTRY_BYTES + oldest.getKey().size();
      lastEvictedArrival = oldest.getValue().arrival;
    }
  }

  /** Returns whether a change after {@code revision} may have arrived after {@code since}. */
  boolean mayHaveChanged(ByteString key, long revision, long since) {
    Change last = byKey.get(key);
    return last == null
        ? lastEvictedArrival > since
        : last.arrival > since && last.revision > revision;
  }
}
