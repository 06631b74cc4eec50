package dev.flotilla.backup.seed;

import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.snapshot.CheckpointFiles;
import java.io.IOException;

/** The descriptor of a seed, and the local directory that holds its checkpoint files. */
public record SeedFiles(Seed seed, Disk disk, String directory) {
  /** Returns an instance whose descriptor lists the files in the directory. */
  public static SeedFiles of(Seed withoutFiles, Disk disk, String directory) throws IOException {
    Seed.Builder seed = withoutFiles.toBuilder();
    for (String name : disk.list(directory)) {
      seed.addFiles(CheckpointFiles.describe(disk, directory, name));
    }
    return new SeedFiles(seed.build(), disk, directory);
  }

  public long bytes() {
    return seed.getFilesList().stream().mapToLong(SnapshotFile::getSizeBytes).sum();
  }
}
