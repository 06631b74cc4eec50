package dev.flotilla.transfer.live;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/** The counts and differences that copying or comparing one shard has found. */
final class Findings {
  /** The limit of the keys that are remembered, to be looked at again after the stop. */
  static final int MAX_REMEMBERED = 10_000;

  static final String KEEPS_DIFFERING = "it differs again after each copy";

  long keys;
  long repaired;
  long deleted;

  /** True if the target may delete keys after they were compared. */
  boolean mayEvict;

  /** Why the source may have keys that were not seen, or newer ones. Any forbids deleting. */
  final Set<String> doubts = new LinkedHashSet<>();

  /** The keys that are not in the target as they are in the source, with the reasons. */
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

  /** A key that was copied decides the result, so the target's own keys must not crowd it out. */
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

  /** A key that was copied again may have pushed out one that was compared already. */
  boolean mayLackKeys() {
    return mayEvict && (repaired > 0 || omissions.containsValue(KEEPS_DIFFERING));
  }
}
