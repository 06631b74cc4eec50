package dev.flotilla.backup.verify;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.ReplayException;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.replay.Workspace;
import java.io.IOException;
import java.util.List;

/**
 * Verifies a restore point (a backup plus archived log) by replaying it through the state machines
 * in a scratch workspace. Each state's hash must equal the one in the backup storage, and a scan of
 * its records must agree with the hash, counts and indexes that the state machine maintains.
 */
public record ReplayCheck(Archive archive, Workspace workspace, ProgressMeter progress)
    implements ArchiveVerifier.PointCheck {

  @Override
  public List<String> check(RestorePoint point) throws IOException {
    try (ReplayedGroups groups = ReplayedGroups.of(archive, point, workspace, progress)) {
      progress.begin(
          "auditing the records",
          groups.all().stream().mapToLong(it -> it.machine().size().bytes()).sum());
      for (var group : groups.all()) {
        group.auditRecords();
        progress.advance(group.machine().size().bytes());
      }
      return List.of();
    } catch (ReplayException e) {
      return List.of(String.valueOf(e.getMessage()));
    }
  }
}
