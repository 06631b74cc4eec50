package dev.flotilla.backup.seed;

import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.snapshot.CheckpointFiles;
import java.io.IOException;

/** A seed, and the folder that has its checkpoint. */
public record SeedFiles(Seed seed, Disk disk, String folder) {
  /** Lists the folder's files in the seed. */
  public static SeedFiles of(Seed withoutFiles, Disk disk, String folder) throws IOException {
    Seed.Builder seed = withoutFiles.toBuilder();
    for (String name : disk.list(folder)) {
      seed.addFiles(CheckpointFiles.describe(disk, folder, name));
    }
    return new SeedFiles(seed.build(), disk, folder);
  }

  public long bytes() {
    return seed.getFilesList().stream().mapToLong(SnapshotFile::getSizeBytes).sum();
  }
}
