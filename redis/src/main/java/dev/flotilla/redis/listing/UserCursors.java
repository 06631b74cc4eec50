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
 * Tracks and limits the SCAN cursors that one balancer has issued to one user. Superseded cursors,
 * which their scan has already moved past, are evicted first, so that a fast scan does not
 * invalidate a slow one. This class is not thread-safe.
 */
final class UserCursors {
  private static final int MAX_CURSORS = 2048;

  /**
   * The number of superseded cursors that are always retained, because a client may repeat its last
   * call.
   */
  private static final int MIN_PASSED = 256;

  /**
   * An issued cursor.
   *
   * @param scan the ID that all cursors of one scan share
   */
  record Cursor(long number, long scan, long issuedNanos) {}

  /** The latest cursor of each unfinished scan, oldest first. */
  private final SequencedMap<Long, Cursor> latest = new LinkedHashMap<>();

  private final Deque<Cursor> passed = new ArrayDeque<>();

  /**
   * The resume keys of the cursors that could not be stored in the cluster, for example because a
   * disk is full.
   */
  private final Map<Long, ByteString> unstored = new HashMap<>();

  private long lastNanos;

  /**
   * Adds a cursor, which supersedes the previous cursor of its scan.
   *
   * @param position the key to resume at, or null if the cluster stores it
   * @return the cursor that was evicted to stay within the limit, or null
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

  /** Records that the scan has moved past its latest cursor. */
  void pass(long scan) {
    Cursor cursor = latest.remove(scan);
    if (cursor != null) {
      passed.add(cursor);
    }
  }

  @Nullable ByteString unstored(long number) {
    return unstored.get(number);
  }

  /** Returns the time at which the last cursor was issued. */
  long lastNanos() {
    return lastNanos;
  }
}
