package dev.flotilla.redis.listing;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * The cursors that one balancer has given to one user. Beyond the limit, those go first that their
 * scan has passed, so that a fast scan does not end a slow one. Not thread-safe.
 */
final class UserCursors {
  private static final int MAX_CURSORS = 2048;

  /** So many passed cursors stay in any case, because a client may repeat its last call. */
  private static final int MIN_PASSED = 256;

  /**
   * @param scan the same for all cursors of one scan
   */
  record Cursor(long number, long scan, long issuedNanos) {}

  /** The latest cursor of each scan that is not over, the oldest first. */
  private final SequencedMap<Long, Cursor> latest = new LinkedHashMap<>();

  private final Deque<Cursor> passed = new ArrayDeque<>();

  /** The positions of those that no group has taken, as on a full disk. */
  private final Map<Long, ByteString> unstored = new HashMap<>();

  private long lastNanos;

  /**
   * @param position null if a group stores it
   * @return the cursor that has to go for it, or null
   */
  @Nullable Cursor add(Cursor cursor, @Nullable ByteString position) {
    lastNanos = cursor.issuedNanos;
    pass(cursor.scan);
    latest.put(cursor.scan, cursor);
    if (position != null) {
      unstored.put(cursor.number, position);
    }
    if (latest.size() + passed.size() <= MAX_CURSORS) {
      return null;
    }
    Cursor oldest =
        passed.size() > MIN_PASSED
            ? passed.removeFirst()
            : Objects.requireNonNull(latest.pollFirstEntry()).getValue();
    unstored.remove(oldest.number);
    return oldest;
  }

  /** Notes that the scan has gone beyond its latest cursor. */
  void pass(long scan) {
    Cursor cursor = latest.remove(scan);
    if (cursor != null) {
      passed.add(cursor);
    }
  }

  @Nullable ByteString unstored(long number) {
    return unstored.get(number);
  }

  /** When the last cursor was issued. */
  long lastNanos() {
    return lastNanos;
  }
}
