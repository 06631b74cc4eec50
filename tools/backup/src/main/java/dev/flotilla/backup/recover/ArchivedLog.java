package dev.flotilla.backup.recover;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.DamageFallback;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.Lineage;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.mvcc.MvccRestore;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.archive.v1.GroupBackup;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.recovery.v1.LogPosition;
import dev.flotilla.proto.source.v1.BackupRecord;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The backup archive as a source of logs for recovering a group that has lost its quorum. The
 * archive must belong to the cluster's current generation, which is checked against {@code meta}.
 *
 * @param end the restore point at the end of the archived log
 * @param isExplicitGeneration whether the operator chose the generation with {@code --generation}
 */
public record ArchivedLog(Archive archive, RestorePoint end, boolean isExplicitGeneration) {
  private static final String DOWNLOAD_DIRECTORY = "download";

  /** Rejects an archive of another cluster, or of another generation of this cluster. */
  void requireSameCluster(String cluster, ClusterState state, Workspace workspace)
      throws IOException {
    String location = archive.store().location();
    if (!end.backup().getCluster().equals(cluster)) {
      throw new RecoveryRefused(
          "%s has backups of the cluster %s, not of %s."
              .formatted(location, end.backup().getCluster(), cluster),
          "");
    }
    for (GroupBackup meta : end.groups()) {
      if (meta.getName().equals(GroupView.META) && meta.getFilesCount() > 0) {
        var _ =
            read(point -> {
              archive.fetchCheckpoint(
                  point,
                  groupIn(point, meta),
                  workspace.disk(),
                  DOWNLOAD_DIRECTORY,
                  ProgressMeter.silent());
              return point;
            });
        try (Replay replay =
            new Replay(workspace, meta.getGroup(), meta.getName(), meta.getKind())) {
          replay.install(DOWNLOAD_DIRECTORY);
          requireSameHistory(
              key -> MvccRestore.valueOf(replay.engine(), key),
              state,
              location,
              isExplicitGeneration);
        }
      }
    }
  }

  /**
   * Rejects an archive of a different history. A recovery chooses among the surviving logs by their
   * last positions, which are comparable only within one history. A cluster that was bootstrapped
   * again under the same name differs only in its nodes' incarnations.
   *
   * @param archived reads a key of the archived metadata group
   */
  static void requireSameHistory(
      Function<String, Optional<ByteString>> archived,
      ClusterState state,
      String location,
      boolean isExplicitGeneration)
      throws IOException {
    Optional<ByteString> generation =
        Optional.ofNullable(state.rawEntries().entries().get(StateKeys.GENERATION))
            .map(MetaCopy.Entry::value);
    if (!archived.apply(StateKeys.GENERATION).equals(generation)) {
      throw new RecoveryRefused(
          "A restore lies between this cluster and the newest backups in %s.".formatted(location),
          "Name this cluster's backups with --generation, or leave out --archive.");
    }
    boolean sharesDataDirectory = false;
    for (NodeSpec node : state.nodes().values()) {
      ByteString archivedSpec =
          archived.apply(StateKeys.NODES + node.getId()).orElse(ByteString.EMPTY);
      sharesDataDirectory |=
          node.getIncarnation() != 0
              && NodeSpec.parseFrom(archivedSpec).getIncarnation() == node.getIncarnation();
    }
    if (!sharesDataDirectory && !isExplicitGeneration) {
      throw new RecoveryRefused(
          ("The backups in %s know none of this cluster's disks, so they may be of an earlier"
                  + " cluster with its name.")
              .formatted(location),
          "If every disk was replaced since, name their generation with --generation.");
    }
  }

  /**
   * Rejects an archive that extends beyond the backup progress that the metadata group has
   * recorded. This happens if an operator has replaced the nodes' data directories with older
   * copies: the archive then continues a history that the cluster has abandoned.
   */
  void requireNotAheadOfCluster(RecoveryPorts ports) throws IOException {
    if (isExplicitGeneration) {
      return;
    }
    // List the archive before reading the recorded progress. Otherwise a restore point that a
    // running backup service adds in between would make the archive appear ahead.
    Generation generation = archive.generation(end.generation());
    BackupRecord record = ports.readBackupRecord();
    // The record covers all of the cluster's archives, by lease name.
    if (ObjectNames.generation(record.getGeneration()).equals(generation.name())
        && Lineage.isAheadOfRecord(generation, record, generation.inventory().getLease())) {
      throw divergedHistory("has cuts that this cluster does not know");
    }
  }

  RecoveryRefused divergedHistory(String evidence) {
    return new RecoveryRefused(
        "The archive in %s %s, as after the nodes' folders were put back from a copy."
            .formatted(archive.store().canonicalLocation(), evidence),
        "Leave out --archive. To use it all the same, add --generation %s."
            .formatted(end.generation()));
  }

  /** Runs the reader on {@code end}, falling back to an earlier backup on damage. */
  private <R> R read(DamageFallback.Reader<R> reader) throws IOException {
    List<Generation> generation = archive.generations(end.generation());
    return DamageFallback.of(archive, generation).read(end, reader);
  }

  /** Every restore point that {@link #read} supplies contains all groups. */
  private static GroupBackup groupIn(RestorePoint point, GroupBackup group) {
    return point.groups().stream()
        .filter(it -> it.getGroup() == group.getGroup())
        .findFirst()
        .orElseThrow();
  }

  /** Returns a group's archived log, or empty if the group is newer than the archive's end. */
  Optional<LogSource> logOf(int group) {
    return end.groups().stream()
        .filter(backup -> backup.getGroup() == group)
        .findFirst()
        .map(backup -> new GroupLog(this, backup));
  }

  private record GroupLog(ArchivedLog log, GroupBackup backup) implements LogSource {
    @Override
    public String description() {
      return "the archive in " + log.archive.store().location();
    }

    @Override
    public LogPosition committed() {
      return end();
    }

    @Override
    public LogPosition end() {
      CutPosition last = log.end.position(backup.getGroup()).orElseThrow();
      return LogPosition.newBuilder().setTerm(last.getTerm()).setIndex(last.getIndex()).build();
    }

    /** Callers ask only for the terms of uncommitted entries, and an archive has none. */
    @Override
    public long termAt(long index) {
      return 0;
    }

    @Override
    public Replay replay(GroupSpec group, Workspace workspace, ProgressMeter progress)
        throws IOException {
      return log.read(point ->
              ReplayedGroups.of(
                  log.archive, point, List.of(groupIn(point, backup)), workspace, progress))
          .all()
          .getFirst();
    }
  }
}
