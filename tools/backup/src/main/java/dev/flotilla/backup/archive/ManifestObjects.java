package dev.flotilla.backup.archive;

import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.ObjectReference;
import java.util.List;
import java.util.stream.Stream;

/** Lists the objects that a backup's manifest references: checkpoint chunks and log entries. */
public final class ManifestObjects {
  private ManifestObjects() {}

  public static List<ObjectReference> fileChunks(BackupManifest backup) {
    return backup.getGroupsList().stream()
        .flatMap(group -> group.getFilesList().stream())
        .flatMap(file -> file.getPartsList().stream())
        .toList();
  }

  public static List<ObjectReference> objects(BackupManifest backup) {
    return Stream.concat(
            fileChunks(backup).stream(),
            backup.getGroupsList().stream().flatMap(group -> group.getLogList().stream()))
        .toList();
  }

  /** Returns the backup's size, including the objects that it shares with other backups. */
  public static long bytes(BackupManifest backup) {
    return objects(backup).stream().mapToLong(ObjectReference::getSize).sum();
  }
}
