package dev.flotilla.backup.restore;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.DamageFallback;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.format.CutTime;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.client.v1.GroupKind;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@link RestoreSource} that reads one {@link RestorePoint} from a backup archive. */
public final class ArchiveSource implements RestoreSource {
  private static final String INCONSISTENT_END_WARNING =
      "The end of the log is not one instant of all groups. A transaction over several groups may"
          + " be restored in part, and a write without an earlier one in another group. Without"
          + " --to end, each transaction is whole.";

  private final Archive archive;
  private final Runnable release;

  private final DamageFallback fallback;

  private final boolean preservesAtomicity;
  private RestorePoint point;
  private @Nullable ReplayedGroups replayed;

  private ArchiveSource(
      Archive archive, Runnable release, DamageFallback fallback, RestorePoint point) {
    this.fallback = fallback;
    this.archive = archive;
    this.release = release;
    this.point = point;
    preservesAtomicity = point.consistent();
  }

  /**
   * Selects the restore point without reading its data.
   *
   * @param release closes the archive's storage; runs when the source is closed, or if this method
   *     fails
   * @param generation the generation's name, or null to select it automatically
   */
  public static ArchiveSource open(
      Archive archive, Runnable release, RestoreGoal goal, @Nullable String generation)
      throws IOException {
    try {
      DamageFallback fallback = DamageFallback.of(archive, archive.generations(generation));
      return new ArchiveSource(archive, release, fallback, fallback.choose(goal));
    } catch (IOException | RuntimeException e) {
      release.run();
      throw e;
    }
  }

  /**
   * Advances the restore point for {@code flotilla undelete}, so that it includes the writes up to
   * {@code millis}, when the deletion of the prefix began.
   */
  public void rollForward(long millis, ByteString prefix) throws IOException {
    point = fallback.rollForward(point, millis, prefix);
  }

  @Override
  public String description() {
    return "%s %s of the cluster %s"
        .formatted(
            point.consistent() ? "the cut" : "the end of the log after the cut",
            Instant.ofEpochMilli(wallClockMillis()),
            cluster());
  }

  @Override
  public String canonicalLocation() {
    return archive.store().canonicalLocation();
  }

  @Override
  public String cluster() {
    return point.backup().getCluster();
  }

  @Override
  public long clusterClockMillis() {
    return point.cut().getMillis();
  }

  @Override
  public long wallClockMillis() {
    return CutTime.of(point.cut());
  }

  @Override
  public List<String> notices() {
    return preservesAtomicity
        ? point.notices()
        : Stream.concat(point.notices().stream(), Stream.of(INCONSISTENT_END_WARNING)).toList();
  }

  @Override
  public List<String> etcdKeyspaces() {
    return point.groups().stream()
        .filter(group -> group.getKind() == GroupKind.GROUP_KIND_MVCC)
        .map(GroupBackup::getName)
        .toList();
  }

  @Override
  public void verify() throws IOException {
    var _ = fallback.read(point, archive::verify);
  }

  @Override
  public RestoredCluster rebuild(
      ClusterState initialState,
      Rebuild.Options options,
      Workspace workspace,
      ProgressMeter progress)
      throws IOException {
    return Rebuild.of(replay(workspace, progress), initialState, options, workspace, progress);
  }

  /** Rebuilds each group's state at the restore point. Closing the source closes the replays. */
  public List<Replay> replay(Workspace workspace, ProgressMeter progress) throws IOException {
    replayed =
        fallback.read(
            point, candidate -> ReplayedGroups.of(archive, candidate, workspace, progress));
    return replayed.all();
  }

  @Override
  public void close() {
    if (replayed != null) {
      replayed.close();
    }
    release.run();
  }
}
