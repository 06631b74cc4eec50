package dev.flotilla.transfer.live;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keys that changed on a migration's source between two calls of {@link ChangeFeed#take}. */
public final class ChangeBatch {
  static final String NOTIFICATIONS_LOST = "Notifications were lost";

  /**
   * The changed keys. A value is true if the changes left a Redis stream's existing entries intact,
   * apart from trimming.
   */
  final Map<DatabaseKey, Boolean> keys = new LinkedHashMap<>();

  /** Why this batch may be missing changes, so that a full comparison is needed, or null. */
  @Nullable String lossReason;

  /** Whether a client has changed a key. Expiry and the sweep after a flush do not count. */
  boolean hasWrites;

  private long remainingBytes;

  ChangeBatch(long maxBytes) {
    this.remainingBytes = maxBytes;
  }

  void add(DatabaseKey key, boolean isAutomatic, boolean keepsOldEntries) {
    hasWrites |= !isAutomatic;
    remainingBytes -= keys.containsKey(key) ? 0 : key.heapBytes();
    if (remainingBytes < 0) {
      lossReason = "More keys changed at once than fit in memory";
    } else {
      keys.merge(key, keepsOldEntries, Boolean::logicalAnd);
    }
  }
}
