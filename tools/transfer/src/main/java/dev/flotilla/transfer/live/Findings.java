package dev.flotilla.transfer.live;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The counts and differences found while copying or comparing one shard in a live migration.
 * Repaired keys differed and were copied again; deleted keys existed only in the target.
 */
final class Findings {
  /** The most differing keys that are stored for a recheck at cutover. Others are only counted. */
  static final int MAX_TRACKED_KEYS = 10_000;

  /** Why a key could not be copied exactly. */
  record Omission(String reason, boolean keepsDiffering) {
    static final Omission KEEPS_DIFFERING = new Omission("it differs again after each copy", true);

    Omission(String reason) {
      this(reason, /* keepsDiffering= */ false);
    }
  }

  long keys;
  long repaired;
  long deleted;

  /** Whether the target may evict keys after they were compared. */
  boolean mayEvict;

  /**
   * The reasons why the scan of the source may be incomplete or stale. Any of them forbids deleting
   * from the target, because a key that the scan missed would seem to exist only there.
   */
  final Set<String> sourceProblems = new LinkedHashSet<>();

  /** The keys that could not be copied exactly, each with the reason. */
  final Map<DatabaseKey, Omission> omissions = new LinkedHashMap<>();

  final Set<DatabaseKey> targetOnlyKeys = new LinkedHashSet<>();

  private final BiConsumer<DatabaseKey, String> omissionListener;
  private long untrackedOmissions;
  private long untrackedTargetOnlyKeys;

  Findings(BiConsumer<DatabaseKey, String> omissionListener) {
    this.omissionListener = omissionListener;
  }

  /** Tells the listener, unless the key was copied and only keeps changing. */
  void recordUncopied(DatabaseKey key, Omission omission) {
    if (!omission.keepsDiffering()) {
      omissionListener.accept(key, omission.reason());
    }
    if (omissions.size() < MAX_TRACKED_KEYS) {
      omissions.put(key, omission);
    } else {
      untrackedOmissions++;
    }
  }

  /**
   * Records a key that only the target has. If the migration itself copied the key ({@code
   * wasCopied}), a deletion in the source was missed. Such keys are stored up to twice {@link
   * #MAX_TRACKED_KEYS}, so that unrelated keys cannot crowd them out.
   */
  void addTargetOnlyKey(DatabaseKey key, boolean wasCopied) {
    if (targetOnlyKeys.size() < (wasCopied ? 2 : 1) * MAX_TRACKED_KEYS) {
      targetOnlyKeys.add(key);
    } else {
      untrackedTargetOnlyKeys++;
    }
  }

  long omittedKeys() {
    return omissions.size() + untrackedOmissions;
  }

  boolean tracksAllTargetOnlyKeys() {
    return untrackedTargetOnlyKeys == 0;
  }

  long targetOnlyCount() {
    return targetOnlyKeys.size() + untrackedTargetOnlyKeys;
  }

  /** Returns whether copying a key again may have made the target evict a compared one. */
  boolean mayHaveEvictedKeys() {
    return mayEvict
        && (repaired > 0 || omissions.values().stream().anyMatch(Omission::keepsDiffering));
  }
}
