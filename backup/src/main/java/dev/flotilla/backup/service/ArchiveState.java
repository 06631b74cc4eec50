package dev.flotilla.backup.service;

import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** What the service's tasks tell each other, and the cluster. Thread-safe. */
final class ArchiveState {
  private String backupChain = "";
  private long backupMillis;
  private long restorableMillis;
  private String uploadedChain = "";
  private long uploadedCutMillis;
  private long gaps;
  private String lostChain = "";
  private @Nullable ChainEnd held;

  /** Begins with what the target holds. A chain counts as backed up only if nothing is missing. */
  ArchiveState(Generation found) {
    restorableMillis = found.newestMillis();
    found.backups().stream()
        .filter(backup -> !backup.getChain().isEmpty() && found.missingAfter(backup).isEmpty())
        .forEach(this::backedUp);
  }

  synchronized void backedUp(BackupManifest backup) {
    backupChain = backup.getChain();
    backupMillis = backup.getCut().getMillis();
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

  synchronized void forgetBackup() {
    backupChain = "";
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
            .setRestorableMillis(restorableMillis)
            .setBackupMillis(backupMillis)
            .setGaps(gaps)
            .setSpooledBytes(spooledBytes);
    ChainEnd needed = held == null ? collected : held;
    if (needed != null) {
      needed.positions().forEach((group, at) -> progress.putArchived(group, at.getIndex()));
    }
    return progress.build();
  }
}
