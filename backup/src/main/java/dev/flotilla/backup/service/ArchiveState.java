package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.StoredSegment;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.write.WriterSession;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the service's tasks tell each other, and the cluster. Thread-safe. */
final class ArchiveState {
  private String backupChain = "";
  private long backupMillis;
  private long newestBackupMillis;
  private long restorableMillis;

  /** Whether the cluster may have heard of a point, which must be taken back if it is lost. */
  private boolean hasPromised;

  private String uploadedChain = "";
  private long uploadedCutMillis;
  private long gaps;

  /** Merging finds a damaged segment only once. */
  private final Set<SegmentName> knownDamaged = new HashSet<>();

  private String lostChain = "";
  private @Nullable ChainEnd held;

  /**
   * @param gaps that the service has met in earlier generations
   * @param earlier what the cluster was last told
   */
  ArchiveState(Generation found, long gaps, ArchiveProgress earlier) {
    this.gaps = gaps;
    hasPromised = earlier.getRestorableMillis() > 0;
    takeStock(found, List.of());
  }

  /** Goes by what the target holds. A chain counts as backed up only if nothing is missing. */
  synchronized void takeStock(Generation found, List<SegmentName> damaged) {
    knownDamaged.addAll(damaged);
    knownDamaged.removeIf(segment -> !found.chains().containsKey(segment.chain()));
    hasPromised |= restorableMillis > 0;
    backupChain = "";
    backupMillis = 0;
    newestBackupMillis = 0;
    restorableMillis = 0;
    for (BackupManifest backup : found.backups()) {
      if (found.damageOf(backup).isEmpty()) {
        List<SegmentName> log = found.logAfter(backup).stream().map(StoredSegment::name).toList();
        List<SegmentName> intact =
            log.stream().takeWhile(it -> !knownDamaged.contains(it)).toList();
        newestBackupMillis = backup.getCut().getMillis();
        restorableMillis =
            intact.stream()
                .mapToLong(SegmentName::lastCutMillis)
                .reduce(Math.max(restorableMillis, newestBackupMillis), Math::max);
        if (!backup.getChain().isEmpty()
            && intact.size() == log.size()
            && found.missingAfter(backup).isEmpty()) {
          backupChain = backup.getChain();
          backupMillis = newestBackupMillis;
        }
      }
    }
    advance();
  }

  synchronized void backedUp(BackupManifest backup) {
    backupChain = backup.getChain();
    backupMillis = backup.getCut().getMillis();
    newestBackupMillis = backupMillis;
    restorableMillis = Math.max(restorableMillis, backupMillis);
    advance();
  }

  synchronized void uploaded(SegmentName segment) {
    if (segment.hasCuts()) {
      uploadedChain = segment.chain();
      uploadedCutMillis = segment.lastCutMillis();
      advance();
    }
  }

  private void advance() {
    if (uploadedChain.equals(backupChain)) {
      restorableMillis = Math.max(restorableMillis, uploadedCutMillis);
    }
  }

  synchronized void countGap() {
    gaps++;
  }

  /** The chain has lost a segment, so nothing more is added to it. */
  synchronized void lose(String chain) {
    lostChain = chain;
  }

  synchronized boolean isLost(String chain) {
    return lostChain.equals(chain);
  }

  /** The nodes keep the entries after this point for a backup; null ends that. */
  synchronized void hold(@Nullable ChainEnd from) {
    held = from;
  }

  synchronized long gaps() {
    return gaps;
  }

  synchronized boolean hasBackup(String chain) {
    return chain.equals(backupChain);
  }

  synchronized boolean isBackupDue(ChainEnd end, Duration every) {
    return !hasBackup(end.chain()) || end.lastCutMillis() - backupMillis >= every.toMillis();
  }

  synchronized ArchiveProgress progress(@Nullable ChainEnd collected, long spooledBytes) {
    ArchiveProgress.Builder progress =
        ArchiveProgress.newBuilder()
            .setContinuous(true)
            .setRestorableMillis(reportable(restorableMillis))
            .setBackupMillis(reportable(newestBackupMillis))
            .setGaps(gaps)
            .setSpooledBytes(spooledBytes);
    ChainEnd needed = held == null ? collected : held;
    if (needed != null) {
      // The nodes keep the last archived entry too, by which another history is noticed.
      needed
          .positions()
          .forEach((group, at) -> progress.putArchived(group, Math.max(0, at.getIndex() - 1)));
    }
    return progress.build();
  }

  private long reportable(long label) {
    return label == 0 && hasPromised ? WriterSession.NOTHING_RESTORABLE : label;
  }
}
