package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.ReadBack;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides which backups of a generation (timeline of the cluster) have expired. A backup older than
 * the retention period expires only if it has a successor: a later backup that covers all its
 * restorable times within that period, and that has been read and verified.
 */
final class Expiry {
  private final Generation found;
  private final RetentionClock ages;
  private final long keepMillis;
  private final ReadBack readBack;
  private final Set<String> proven = new HashSet<>();
  private final SortedSet<String> expired = new TreeSet<>();
  private final SortedSet<String> spared = new TreeSet<>();

  private Expiry(RetentionClock ages, long keepMillis, ReadBack readBack) {
    this.found = readBack.found();
    this.ages = ages;
    this.keepMillis = keepMillis;
    this.readBack = readBack;
  }

  static Expiry decide(RetentionClock ages, long keepMillis, ReadBack readBack) throws IOException {
    Expiry expiry = new Expiry(ages, keepMillis, readBack);
    for (String id : expiry.found.backupIds().reversed()) {
      if (expiry.isOld(id)) {
        expiry.judge(id);
      }
    }
    return expiry;
  }

  SortedSet<String> expired() {
    return expired;
  }

  /** Returns the old backups that are kept only because none of their successors is intact. */
  SortedSet<String> spared() {
    return spared;
  }

  private boolean isOld(String id) {
    return ages.age(id) > keepMillis;
  }

  private void judge(String id) throws IOException {
    Optional<BackupManifest> old =
        found.backups().stream().filter(backup -> backup.getId().equals(id)).findFirst();
    long reach = old.map(backup -> found.ranges(backup).getLast().toMillis()).orElse(0L);
    boolean reachesPeriod = old.isPresent() && reachesPeriod(old.get(), reach);
    List<BackupManifest> successors =
        found.backups().reversed().stream()
            .filter(it -> !expired.contains(it.getId()) && ages.isLater(it.getId(), id))
            .filter(it -> !reachesPeriod || isOld(it.getId()))
            // A standalone backup has no archived log, so it cannot replace a backup whose log
            // extends past it.
            .filter(it ->
                !it.getChain().isEmpty()
                    || reach <= it.getCut().getMillis()
                    || ages.isFuture(reach))
            .toList();
    if (hasWhole(successors)) {
      expired.add(id);
    } else if (!successors.isEmpty()) {
      spared.add(id);
    }
  }

  /**
   * Returns whether a backup's log may extend into the retention period. A log with a missing
   * segment is assumed to, because the segment may only be missing from the listing.
   */
  private boolean reachesPeriod(BackupManifest backup, long reach) {
    long logMillis = reach - backup.getCut().getMillis();
    return ages.age(backup.getId()) - logMillis <= keepMillis
        || found.missingAfter(backup).isPresent();
  }

  private boolean hasWhole(List<BackupManifest> backups) throws IOException {
    if (backups.stream().anyMatch(backup -> proven.contains(backup.getId()))) {
      return true;
    }
    for (BackupManifest backup : backups) {
      if (readBack.isWhole(backup)) {
        proven.add(backup.getId());
        return true;
      }
    }
    return false;
  }
}
