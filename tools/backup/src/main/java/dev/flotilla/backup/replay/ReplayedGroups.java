package dev.flotilla.backup.replay;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.ArchivedEntries;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.GroupBackup;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** The state machines of a backup's groups, replayed up to a {@link RestorePoint}. */
public final class ReplayedGroups implements AutoCloseable {
  private static final String DOWNLOAD_DIRECTORY = "download";

  private final SortedMap<Integer, Replay> groups = new TreeMap<>();

  private ReplayedGroups() {}

  /** Replays all groups of the point, and verifies every state hash in the archive. */
  public static ReplayedGroups of(
      Archive archive, RestorePoint point, Workspace workspace, ProgressMeter progress)
      throws IOException {
    return of(archive, point, point.groups(), workspace, progress);
  }

  /** Replays and verifies only the {@code wanted} groups of the point. */
  public static ReplayedGroups of(
      Archive archive,
      RestorePoint point,
      List<GroupBackup> wanted,
      Workspace workspace,
      ProgressMeter progress)
      throws IOException {
    ReplayedGroups replayed = new ReplayedGroups();
    try {
      progress.begin(
          "reading checkpoints", wanted.stream().mapToLong(RestorePoint::checkpointBytes).sum());
      for (GroupBackup group : wanted) {
        archive.fetchCheckpoint(point, group, workspace.disk(), DOWNLOAD_DIRECTORY, progress);
        replayed.open(group, workspace, point.consistent());
      }
      progress.begin("replaying the log", point.logBytes());
      archive.readLog(point, wanted, progress, replayed::apply);
      progress.end();
      for (Replay replay : replayed.all()) {
        CutPosition end = point.position(replay.group()).orElseThrow();
        replay.requirePosition(end.getIndex(), end.getTerm());
        if (end.hasStateHash()) {
          replay.requireHash(end.getStateHash());
        }
      }
      return replayed;
    } catch (IOException | RuntimeException e) {
      replayed.close();
      throw e;
    }
  }

  private void open(GroupBackup group, Workspace workspace, boolean isConsistentPoint)
      throws IOException {
    Replay replay = new Replay(workspace, group.getGroup(), group.getName(), group.getKind());
    groups.put(group.getGroup(), replay);
    if (group.getFilesCount() > 0) {
      replay.install(DOWNLOAD_DIRECTORY);
    }
    workspace.disk().deleteRecursively(DOWNLOAD_DIRECTORY);
    replay.requirePosition(group.getIndex(), group.getTerm());
    if (group.hasStateHash()) {
      replay.requireHash(group.getStateHash());
    }
    if (!isConsistentPoint) {
      // The destination's log may end before the departed slots arrive.
      replay.keepDepartedSlots();
    }
  }

  private void apply(ArchivedEntries next) throws IOException {
    Replay replay = Objects.requireNonNull(groups.get(next.group()));
    replay.apply(next.entries());
    if (next.stateHash().isPresent()) {
      replay.requireHash(next.stateHash().getAsLong());
    }
  }

  /** Returns the replays in ascending order of group id. */
  public List<Replay> all() {
    return List.copyOf(groups.values());
  }

  @Override
  public void close() {
    groups.values().forEach(Replay::close);
  }
}
