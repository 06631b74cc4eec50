package dev.flotilla.raft.snapshot;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The files of a snapshot being received, filled in the order of the manifest. After a restart, the
 * transfer continues after the existing bytes. A power loss may have damaged them, so a file counts
 * only once its checksum matches. After a failed sync, the kernel's cache may hold bytes that are
 * marked clean but never reached the disk (hazard H32 in docs/internals/hazards.md), so existing
 * bytes are written again before the sync.
 */
final class IncomingSnapshot implements AutoCloseable {

  /** The number of checksum failures after which the sender's file is assumed to be damaged. */
  private static final int MAX_ATTEMPTS = 3;

  private final Disk disk;
  private final String directory;
  private final SnapshotManifest manifest;
  private final long[] sizes;
  private final int[] attempts;
  private final BitSet verified = new BitSet();

  /** Files with bytes from an earlier attempt, which the {@link ChecksumReader} rewrites. */
  private final BitSet resumed = new BitSet();

  private int writeFileIndex = -1;
  private @Nullable DiskFile writeFile;
  private int checkFileIndex = -1;
  private @Nullable ChecksumReader checker;

  IncomingSnapshot(Disk disk, String directory, SnapshotManifest manifest) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.manifest = manifest;
    this.sizes = new long[manifest.getFilesCount()];
    this.attempts = new int[manifest.getFilesCount()];
    for (int i = 0; i < sizes.length; i++) {
      sizes[i] = existingSize(i);
      resumed.set(i, sizes[i] > 0);
    }
  }

  private long existingSize(int i) throws IOException {
    String path = path(i);
    if (!disk.exists(path)) {
      // Created now, because no chunk arrives for an empty file.
      disk.open(path, Disk.OpenMode.CREATE_NEW).close();
      return 0;
    }
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ_WRITE)) {
      if (file.size() > manifest.getFiles(i).getSizeBytes()) {
        file.truncate(0);
      }
      return file.size();
    }
  }

  private String path(int file) {
    return directory + "/" + manifest.getFiles(file).getName();
  }

  String directory() {
    return directory;
  }

  long receivedBytes() {
    return Arrays.stream(sizes).sum();
  }

  /** Returns the position of the first missing byte, which moves back if a file is damaged. */
  Position next() {
    for (int i = 0; i < sizes.length; i++) {
      if (sizes[i] < manifest.getFiles(i).getSizeBytes()) {
        return new Position(i, sizes[i]);
      }
    }
    return Position.end(manifest);
  }

  /** Appends at {@link #next()}; the data must fit into the file. */
  void append(ByteString data) throws IOException {
    Position at = next();
    if (writeFileIndex != at.file() || writeFile == null) {
      closeWriter();
      writeFile = disk.open(path(at.file()), Disk.OpenMode.READ_WRITE);
      writeFileIndex = at.file();
    }
    writeFile.write(at.offset(), data.asReadOnlyByteBuffer());
    sizes[at.file()] += data.size();
    if (at.offset() / DiskFile.BYTES_PER_SYNC != sizes[at.file()] / DiskFile.BYTES_PER_SYNC) {
      writeFile.sync();
    }
    if (sizes[at.file()] == manifest.getFiles(at.file()).getSizeBytes()) {
      closeWriter();
    }
  }

  /** Returns whether a complete file waits for its checksum to be verified. */
  boolean hasUnverified() {
    return nextUnverified() >= 0;
  }

  private int nextUnverified() {
    for (int i = verified.nextClearBit(0); i < sizes.length; i = verified.nextClearBit(i + 1)) {
      if (sizes[i] == manifest.getFiles(i).getSizeBytes()) {
        return i;
      }
    }
    return -1;
  }

  /**
   * Checksums about {@code budgetBytes} of complete files, and syncs each file that matches.
   *
   * @throws SnapshotDamagedException when a file fails its checksum repeatedly
   */
  void verify(long budgetBytes) throws IOException {
    long left = budgetBytes;
    while (left > 0) {
      if (checker == null) {
        int file = nextUnverified();
        if (file < 0) {
          return;
        }
        if (file == writeFileIndex) {
          closeWriter();
        }
        checker =
            new ChecksumReader(disk.open(path(file), Disk.OpenMode.READ_WRITE), resumed.get(file));
        checkFileIndex = file;
      }
      left -= 1 + checker.advance(left);
      if (checker.isFinished()) {
        finishCheck(checker);
      }
    }
  }

  private void finishCheck(ChecksumReader reader) throws IOException {
    int file = checkFileIndex;
    SnapshotFile expected = manifest.getFiles(file);
    boolean same =
        reader.size() == expected.getSizeBytes() && reader.crc32c() == expected.getCrc32C();
    if (same) {
      reader.file.sync();
      verified.set(file);
    } else {
      if (++attempts[file] >= MAX_ATTEMPTS || expected.getSizeBytes() == 0) {
        closeChecker();
        throw new SnapshotDamagedException(
            "file " + expected.getName() + " does not match its checksum");
      }
      reader.file.truncate(0);
      sizes[file] = 0;
    }
    closeChecker();
  }

  /** Returns whether every file is complete, verified and synced. */
  boolean isComplete() {
    return verified.cardinality() == sizes.length;
  }

  private void closeWriter() throws IOException {
    DiskFile open = writeFile;
    writeFile = null;
    writeFileIndex = -1;
    if (open != null) {
      open.close();
    }
  }

  private void closeChecker() throws IOException {
    ChecksumReader open = checker;
    checker = null;
    if (open != null) {
      open.file.close();
    }
  }

  /** Closes the files. Received data stays on the disk for the next attempt. */
  @Override
  public void close() throws IOException {
    try {
      closeWriter();
    } finally {
      closeChecker();
    }
  }
}
