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

  /** The superseded cursors that are always kept, because a client may repeat its last call. */
  private static final int MIN_SUPERSEDED = 256;

  /** An issued cursor. All cursors of one scan share the {@code scanId}. */
  record Cursor(long number, long scanId, long issuedNanos) {}

  /** The latest cursor of each unfinished scan, oldest first. */
  private final SequencedMap<Long, Cursor> latest = new LinkedHashMap<>();

  private final Deque<Cursor> superseded = new ArrayDeque<>();

  /** The resume keys of the cursors that the cluster could not store, as on a full disk. */
  private final Map<Long, ByteString> localResumeKeys = new HashMap<>();

  private long lastIssuedNanos;

  /**
   * Adds a cursor, which supersedes the previous cursor of its scan.
   *
   * @param resumeKey the key to resume at, or null if the cluster stores it
   * @return the cursor that was evicted to stay within the limit, or null
   */
  @Nullable Cursor add(Cursor cursor, @Nullable ByteString resumeKey) {
    lastIssuedNanos = cursor.issuedNanos;
    supersede(cursor.scanId);
    latest.put(cursor.scanId, cursor);
    if (resumeKey != null) {
      localResumeKeys.put(cursor.number, resumeKey);
    }
    if (latest.size() + superseded.size() <= MAX_CURSORS) {
      return null;
    }
    Cursor oldest =
        superseded.size() > MIN_SUPERSEDED
            ? superseded.removeFirst()
            : Objects.requireNonNull(latest.pollFirstEntry()).getValue();
    localResumeKeys.remove(oldest.number);
    return oldest;
  }

  /** Records that the scan has moved past its latest cursor. */
  void supersede(long scanId) {
    Cursor cursor = latest.remove(scanId);
    if (cursor != null) {
      superseded.add(cursor);
    }
  }

  @Nullable ByteString localResumeKey(long number) {
    return localResumeKeys.get(number);
  }

  long lastIssuedNanos() {
    return lastIssuedNanos;
  }
}
