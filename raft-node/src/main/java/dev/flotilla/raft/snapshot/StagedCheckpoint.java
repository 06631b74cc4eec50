package dev.flotilla.raft.snapshot;

import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Syncs and checksums a checkpoint's files in bounded steps, before it is stored as a snapshot.
 * Their writer may not have synced them (hazard H39 in docs/internals/hazards.md).
 */
public final class StagedCheckpoint implements AutoCloseable {
  private final Disk disk;
  private final String directory;
  private final List<String> names;
  private final List<SnapshotFile> checksummed = new ArrayList<>();
  private @Nullable ChecksumReader reader;

  public StagedCheckpoint(Disk disk, String directory) throws IOException {
    this.disk = disk;
    this.directory = directory;
    names = disk.list(directory).stream().filter(name -> !name.equals(ManifestFile.NAME)).toList();
  }

  /** Reads a few megabytes, and returns whether all files are done. */
  public boolean advance() throws IOException {
    try {
      for (long left = SnapshotExchange.CHECKSUM_STEP_BYTES; left > 0 && !isDone(); ) {
        left -= read(names.get(checksummed.size()), left);
      }
      return isDone();
    } catch (IOException e) {
      DiskFiles.cleanUpAfterFailure(e, this);
      throw e;
    }
  }

  private boolean isDone() {
    return checksummed.size() == names.size();
  }

  private long read(String name, long budgetBytes) throws IOException {
    if (reader == null) {
      reader =
          new ChecksumReader(
              disk.open(directory + "/" + name, Disk.OpenMode.READ), /* rewriting= */ false);
      reader.file.sync();
    }
    long bytes = reader.advance(budgetBytes);
    if (reader.isFinished()) {
      checksummed.add(reader.describe(name));
      close();
    }
    return bytes;
  }

  String directory() {
    return directory;
  }

  /** Takes the remaining steps, and returns all files. */
  List<SnapshotFile> finish() throws IOException {
    while (!isDone()) {
      advance();
    }
    return checksummed;
  }

  @Override
  public void close() throws IOException {
    ChecksumReader opened = reader;
    reader = null;
    if (opened != null) {
      opened.file.close();
    }
  }
}
