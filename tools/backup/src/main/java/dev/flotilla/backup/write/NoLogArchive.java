package dev.flotilla.backup.write;

import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.Cut;

/**
 * Controls log retention for a standalone backup, which has no continuous log archiving. The nodes
 * retain their logs only until the backup has copied the entries up to its cut.
 */
final class NoLogArchive implements BackupJob.LogArchive {
  private final WriterSession session;

  /**
   * The progress that this backup reports to the cluster. The nodes retain a group's log after its
   * {@code archived} index, or all of the log if the group is not listed. The newest restorable
   * time equals the newest backup's time, because no later log is archived.
   */
  private final ArchiveProgress.Builder progress = ArchiveProgress.newBuilder();

  NoLogArchive(WriterSession session) {
    this.session = session;
  }

  @Override
  public void retainLogs() throws SourceException {
    session.report(progress.clearArchived().build());
  }

  @Override
  public Cut cut() throws SourceException {
    return session.source().takeCut();
  }

  /** Marks each group's whole log as archived, so that {@link #releaseLogs} ends its retention. */
  @Override
  public void attach(BackupManifest.Builder manifest) {
    manifest
        .getGroupsList()
        .forEach(group -> progress.putArchived(group.getGroup(), Long.MAX_VALUE));
  }

  @Override
  public void releaseLogs() throws SourceException {
    session.report(progress.build());
  }

  @Override
  public void onCompleted(BackupManifest manifest) throws SourceException {
    long millis = manifest.getCut().getMillis();
    session.report(progress.setRestorableMillis(millis).setBackupMillis(millis).build());
  }
}
