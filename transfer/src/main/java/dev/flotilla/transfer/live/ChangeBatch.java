package dev.flotilla.transfer.live;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keys that have changed between two calls of {@link ChangeFeed#take}. */
public final class ChangeBatch {
  static final String LOST = "Notifications were lost";

  /**
   * Tells for each key whether the entries that it had, if it is a stream, were at most trimmed.
   */
  final Map<DatabaseKey, Boolean> keys = new LinkedHashMap<>();

  /** Why keys may be missing, so that only a comparison finds all changes; null if none is. */
  @Nullable String loss;

  /** True if a client has changed a key. Expiry does not count. */
  boolean hasWrites;

  private long room;

  ChangeBatch(long maxBytes) {
    this.room = maxBytes;
  }

  void add(DatabaseKey key, boolean hasExpired, boolean keepsOldEntries) {
    hasWrites |= !hasExpired;
    room -= keys.containsKey(key) ? 0 : key.heapBytes();
    if (room < 0) {
      loss = "More keys changed at once than fit in memory";
    } else {
      keys.merge(key, keepsOldEntries, Boolean::logicalAnd);
    }
  }
}
