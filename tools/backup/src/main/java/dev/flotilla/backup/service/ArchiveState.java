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

/**
 * The state that the backup service's tasks share, and from which its progress reports are built. A
 * chain that has a backup is restorable up to its last uploaded cut. Thread-safe.
 */
final class ArchiveState {
  private String backupChain = "";

  /** The time of the newest backup whose subsequent log, in {@link #backupChain}, is complete. */
  private long backupMillis;

  /** The time of the newest intact backup, whether or not its subsequent log is complete. */
  private long newestBackupMillis;

  private long restorableMillis;

  /**
   * Whether a restorable time may have been reported to the cluster. A reported 0 means unchanged,
   * so if nothing is restorable any more, the report must then say so explicitly.
   */
  private boolean hasReportedPoint;

  private String uploadedChain = "";
  private long uploadedCutMillis;
  private long gaps;

  /** The damaged segments, remembered because the merging task reports each only once. */
  private final Set<SegmentName> knownDamaged = new HashSet<>();

  private String brokenChain = "";
  private @Nullable ChainEnd retainedFrom;

  /**
   * Creates the state from the stored backups and log of the current generation.
   *
   * @param gaps the number of log gaps that the service has seen in earlier generations
   * @param earlier the progress last reported to the cluster
   */
  ArchiveState(Generation generation, long gaps, ArchiveProgress earlier) {
    this.gaps = gaps;
    hasReportedPoint = earlier.getRestorableMillis() > 0;
    refresh(generation, List.of());
  }

  /** Recomputes the state. A chain counts as backed up only if nothing is missing. */
  synchronized void refresh(Generation generation, List<SegmentName> damaged) {
    knownDamaged.addAll(damaged);
    knownDamaged.removeIf(segment -> !generation.chains().containsKey(segment.chain()));
    hasReportedPoint |= restorableMillis > 0;
    backupChain = "";
    backupMillis = 0;
    newestBackupMillis = 0;
    restorableMillis = 0;
    for (BackupManifest backup : generation.backups()) {
      if (generation.damageOf(backup).isEmpty()) {
        List<SegmentName> log =
            generation.logAfter(backup).stream().map(StoredSegment::name).toList();
        List<SegmentName> intact =
            log.stream().takeWhile(it -> !knownDamaged.contains(it)).toList();
        newestBackupMillis = backup.getCut().getMillis();
        restorableMillis =
            intact.stream()
                .mapToLong(SegmentName::lastCutMillis)
                .reduce(Math.max(restorableMillis, newestBackupMillis), Math::max);
        if (!backup.getChain().isEmpty()
            && intact.size() == log.size()
            && generation.missingLogSegmentAfter(backup).isEmpty()) {
          backupChain = backup.getChain();
          backupMillis = newestBackupMillis;
        }
      }
    }
    advanceRestorableTime();
  }

  synchronized void onBackupCompleted(BackupManifest backup) {
    backupChain = backup.getChain();
    backupMillis = backup.getCut().getMillis();
    newestBackupMillis = backupMillis;
    restorableMillis = Math.max(restorableMillis, backupMillis);
    advanceRestorableTime();
  }

  synchronized void onSegmentUploaded(SegmentName segment) {
    if (segment.hasCuts()) {
      uploadedChain = segment.chain();
      uploadedCutMillis = segment.lastCutMillis();
      advanceRestorableTime();
    }
  }

  private void advanceRestorableTime() {
    if (uploadedChain.equals(backupChain)) {
      restorableMillis = Math.max(restorableMillis, uploadedCutMillis);
    }
  }

  synchronized void countGap() {
    gaps++;
  }

  /** Records that the chain has lost a segment, so that nothing more is appended to it. */
  synchronized void markBroken(String chain) {
    brokenChain = chain;
  }

  synchronized boolean isBroken(String chain) {
    return brokenChain.equals(chain);
  }

  /** Makes the nodes retain the entries after {@code from}, or release them if it is null. */
  synchronized void retainLogFrom(@Nullable ChainEnd from) {
    retainedFrom = from;
  }

  synchronized long gaps() {
    return gaps;
  }

  synchronized boolean hasBackup(String chain) {
    return chain.equals(backupChain);
  }

  synchronized boolean isBackupDue(ChainEnd end, Duration interval) {
    return !hasBackup(end.chain()) || end.lastCutMillis() - backupMillis >= interval.toMillis();
  }

  /**
   * Builds a progress report, whose flag {@code continuous} says that the log is being archived.
   *
   * @param collected how far the log has been fetched from the nodes
   * @param spooledBytes the bytes on the local disk that await upload
   */
  synchronized ArchiveProgress progress(@Nullable ChainEnd collected, long spooledBytes) {
    ArchiveProgress.Builder progress =
        ArchiveProgress.newBuilder()
            .setContinuous(true)
            .setRestorableMillis(toReportedMillis(restorableMillis))
            .setBackupMillis(toReportedMillis(newestBackupMillis))
            .setGaps(gaps)
            .setSpooledBytes(spooledBytes);
    ChainEnd needed = retainedFrom == null ? collected : retainedFrom;
    if (needed != null) {
      // The nodes retain the entries after the reported index. Subtract 1, so that the service can
      // fetch the last archived entry again and check that it is unchanged.
      needed
          .positions()
          .forEach((group, position) ->
              progress.putArchived(group, Math.max(0, position.getIndex() - 1)));
    }
    return progress.build();
  }

  private long toReportedMillis(long millis) {
    return millis == 0 && hasReportedPoint ? WriterSession.NOTHING_RESTORABLE : millis;
  }
}
