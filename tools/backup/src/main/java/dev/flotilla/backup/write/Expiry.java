package dev.flotilla.backup.write;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.IntegrityChecker;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides which backups of a generation have expired. A backup older than the retention period
 * expires only if it has a successor: a later backup that covers all its restorable times within
 * that period, and that has been read and verified.
 */
final class Expiry {
  private final Generation generation;

  private final RetentionClock ages;

  private final long retentionMillis;
  private final IntegrityChecker integrity;
  private final Set<String> verified = new HashSet<>();
  private final SortedSet<String> expired = new TreeSet<>();
  private final SortedSet<String> keptAsFallback = new TreeSet<>();

  private Expiry(RetentionClock ages, long retentionMillis, IntegrityChecker integrity) {
    this.generation = integrity.generation();
    this.ages = ages;
    this.retentionMillis = retentionMillis;
    this.integrity = integrity;
  }

  static Expiry decide(RetentionClock ages, long retentionMillis, IntegrityChecker integrity)
      throws IOException {
    Expiry expiry = new Expiry(ages, retentionMillis, integrity);
    for (String id : expiry.generation.backupIds().reversed()) {
      if (expiry.isOld(id)) {
        expiry.evaluate(id);
      }
    }
    return expiry;
  }

  SortedSet<String> expired() {
    return expired;
  }

  /** Returns the old backups that are kept only because none of their successors is intact. */
  SortedSet<String> keptAsFallback() {
    return keptAsFallback;
  }

  private boolean isOld(String id) {
    return ages.age(id) > retentionMillis;
  }

  private void evaluate(String id) throws IOException {
    Optional<BackupManifest> old =
        generation.backups().stream().filter(backup -> backup.getId().equals(id)).findFirst();
    long logEndMillis =
        old.map(backup -> generation.ranges(backup).getLast().toMillis()).orElse(0L);
    boolean overlapsRetention = old.isPresent() && overlapsRetention(old.get(), logEndMillis);
    List<BackupManifest> successors =
        generation.backups().reversed().stream()
            .filter(it -> !expired.contains(it.getId()) && ages.isLater(it.getId(), id))
            .filter(it -> !overlapsRetention || isOld(it.getId()))
            // A backup that has no archived log cannot replace an older backup whose log reaches a
            // later time, unless that time is in the future and thus wrong.
            .filter(it ->
                !it.getChain().isEmpty()
                    || logEndMillis <= it.getCut().getMillis()
                    || ages.isFuture(logEndMillis))
            .toList();
    if (anyIntact(successors)) {
      expired.add(id);
    } else if (!successors.isEmpty()) {
      keptAsFallback.add(id);
    }
  }

  /**
   * Returns whether a backup's log may extend into the retention period. A log with a missing
   * segment is assumed to, because the segment may only be missing from the listing.
   */
  private boolean overlapsRetention(BackupManifest backup, long logEndMillis) {
    long logMillis = logEndMillis - backup.getCut().getMillis();
    return ages.age(backup.getId()) - logMillis <= retentionMillis
        || generation.missingLogSegmentAfter(backup).isPresent();
  }

  private boolean anyIntact(List<BackupManifest> backups) throws IOException {
    if (backups.stream().anyMatch(backup -> verified.contains(backup.getId()))) {
      return true;
    }
    for (BackupManifest backup : backups) {
      if (integrity.verifyBackup(backup)) {
        verified.add(backup.getId());
        return true;
      }
    }
    return false;
  }
}
