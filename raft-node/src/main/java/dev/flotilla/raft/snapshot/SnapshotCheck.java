package dev.flotilla.raft.snapshot;

import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Verifies all files of a stored snapshot against its manifest, in bounded steps. */
final class SnapshotCheck implements AutoCloseable {

  enum Verdict {
    UNFINISHED,
    INTACT,
    DAMAGED
  }

  private final Disk disk;
  final StoredSnapshot snapshot;
  private int file;
  private @Nullable ChecksumReader reader;

  SnapshotCheck(Disk disk, StoredSnapshot snapshot) {
    this.disk = disk;
    this.snapshot = snapshot;
  }

  /**
   * Checksums about {@code budgetBytes}.
   *
   * @throws IOException when the disk fails; a missing file counts as damage
   */
  Verdict advance(long budgetBytes) throws IOException {
    long left = budgetBytes;
    while (left > 0) {
      if (file == snapshot.manifest().getFilesCount()) {
        return Verdict.INTACT;
      }
      SnapshotFile expected = snapshot.manifest().getFiles(file);
      String path = snapshot.directory() + "/" + expected.getName();
      if (reader == null) {
        if (!disk.exists(path)) {
          return Verdict.DAMAGED;
        }
        reader = new ChecksumReader(disk.open(path, Disk.OpenMode.READ), /* rewriting= */ false);
      }
      // Each file costs at least one byte, so that many empty files are not checked in one step.
      left -= 1 + reader.advance(left);
      if (reader.isFinished()) {
        boolean same =
            reader.size() == expected.getSizeBytes() && reader.crc32c() == expected.getCrc32C();
        close();
        if (!same) {
          return Verdict.DAMAGED;
        }
        file++;
      }
    }
    return Verdict.UNFINISHED;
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
