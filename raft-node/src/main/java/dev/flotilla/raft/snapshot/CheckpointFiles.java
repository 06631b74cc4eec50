package dev.flotilla.raft.snapshot;

import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Computes and validates the names, sizes and checksums of a checkpoint's files. */
public final class CheckpointFiles {
  private CheckpointFiles() {}

  public static SnapshotFile describe(Disk disk, String directory, String name) throws IOException {
    try (DiskFile file = disk.open(directory + "/" + name, Disk.OpenMode.READ)) {
      return describe(file, name);
    }
  }

  /**
   * Syncs a file, because its writer may not have done so (hazard H39 in
   * docs/internals/hazards.md), and returns its name, size and checksum.
   */
  public static SnapshotFile syncAndDescribe(Disk disk, String directory, String name)
      throws IOException {
    try (DiskFile file = disk.open(directory + "/" + name, Disk.OpenMode.READ)) {
      file.sync();
      return describe(file, name);
    }
  }

  private static SnapshotFile describe(DiskFile file, String name) throws IOException {
    ChecksumReader reader = new ChecksumReader(file, /* rewriting= */ false);
    reader.advance(Long.MAX_VALUE);
    return reader.describe(name);
  }

  /** Returns why a file list from another process is invalid, or empty if it is safe to create. */
  public static Optional<String> validationError(List<SnapshotFile> files) {
    return ManifestFile.fileListError(SnapshotManifest.newBuilder().addAllFiles(files).build());
  }
}
