package dev.flotilla.transfer.live;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The counts and differences found while copying or comparing one shard in a live Redis migration.
 */
final class Findings {
  /**
   * The maximum number of differing keys that are stored to be rechecked at cutover. Further keys
   * are only counted.
   */
  static final int MAX_REMEMBERED = 10_000;

  static final String KEEPS_DIFFERING = "it differs again after each copy";

  long keys;
  long repaired;
  long deleted;

  /** Whether the target may evict keys after they were compared. */
  boolean mayEvict;

  /**
   * The reasons why the scan of the source may be incomplete or stale. Any such reason forbids
   * deleting keys from the target.
   */
  final Set<String> doubts = new LinkedHashSet<>();

  /** The keys that could not be copied exactly, each with the reason. */
  final Map<DatabaseKey, String> omissions = new LinkedHashMap<>();

  /** The keys that only the target has. */
  final Set<DatabaseKey> extras = new LinkedHashSet<>();

  private final BiConsumer<DatabaseKey, String> omitted;
  private long furtherOmissions;
  private long furtherExtras;

  Findings(BiConsumer<DatabaseKey, String> omitted) {
    this.omitted = omitted;
  }

  void omit(DatabaseKey key, String reason) {
    omitted.accept(key, reason);
    if (omissions.size() < MAX_REMEMBERED) {
      omissions.put(key, reason);
    } else {
      furtherOmissions++;
    }
  }

  /**
   * Records a key that only the target has. Keys that were copied earlier have a higher limit,
   * because they indicate missed deletions and must not be displaced by unrelated keys.
   */
  void addExtra(DatabaseKey key, boolean wasCopied) {
    if (extras.size() < (wasCopied ? 2 : 1) * MAX_REMEMBERED) {
      extras.add(key);
    } else {
      furtherExtras++;
    }
  }

  long omittedKeys() {
    return omissions.size() + furtherOmissions;
  }

  boolean remembersAllExtras() {
    return furtherExtras == 0;
  }

  long extraKeys() {
    return extras.size() + furtherExtras;
  }

  /**
   * Returns whether the target may be missing keys, because copying a key again may have evicted an
   * already compared one.
   */
  boolean mayLackKeys() {
    return mayEvict && (repaired > 0 || omissions.containsValue(KEEPS_DIFFERING));
  }
}
