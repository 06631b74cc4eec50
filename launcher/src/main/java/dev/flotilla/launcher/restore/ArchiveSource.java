package dev.flotilla.launcher.restore;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.launcher.backup.OpenArchive;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.client.v1.GroupKind;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One point of a backup target. */
final class ArchiveSource implements RestoreSource {
  private final OpenArchive target;
  private final RestorePoint point;
  private @Nullable ReplayedGroups replayed;

  private ArchiveSource(OpenArchive target, RestorePoint point) {
    this.target = target;
    this.point = point;
  }

  /** Closes the target if it fails. */
  static ArchiveSource open(OpenArchive target, RestoreGoal goal, @Nullable String generation)
      throws IOException {
    try {
      return new ArchiveSource(target, target.archive().choose(goal, generation));
    } catch (IOException | RuntimeException e) {
      target.close();
      throw e;
    }
  }

  @Override
  public String description() {
    return "%s %s of the cluster %s"
        .formatted(
            point.consistent() ? "the cut" : "the end of the log after the cut",
            Instant.ofEpochMilli(millis()),
            cluster());
  }

  @Override
  public String cluster() {
    return point.backup().getCluster();
  }

  @Override
  public long millis() {
    return point.cut().getMillis();
  }

  @Override
  public List<String> keyspaces() {
    return point.groups().stream()
        .filter(group -> group.getKind() == GroupKind.GROUP_KIND_MVCC)
        .map(GroupBackup::getName)
        .toList();
  }

  @Override
  public List<Replay> replay(Workspace workspace, ProgressMeter progress) throws IOException {
    replayed = ReplayedGroups.of(target.archive(), point, workspace, progress);
    return replayed.all();
  }

  @Override
  public void close() {
    if (replayed != null) {
      replayed.close();
    }
    target.close();
  }
}
