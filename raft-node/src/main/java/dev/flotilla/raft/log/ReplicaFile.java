package dev.flotilla.raft.log;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a replica's identity, term and vote (a {@link ReplicaRecord}) in two copies: {@code
 * replica-a} and {@code replica-b} in the group's directory. Each copy is one sector, overwritten
 * in place and fsynced, first a, then b. So a power failure damages at most one of them. No message
 * that depends on a record is sent before both copies hold the record, so any valid copy contains
 * every promise that the replica made.
 *
 * <p>The record is written when term, vote or identity change, which is rare, and always before the
 * same term and vote are appended to the write-ahead log. So the log's term and vote are never
 * newer (hazard H13 in docs/internals/hazards.md), and no message reveals them before both are on
 * disk (hazards H10, H11).
 *
 * <pre>
 * 0 magic u32 | 4 crc32c u32 of bytes 8..72 | 8 version u32 | 12 node u32 | 16 node incarnation u64
 * 24 group u32 | 28 flags u32 (1 = rejoining) | 32 sequence u64 | 40 incarnation u64 | 48 term u64
 * 56 vote u32 | zeros up to 512, all little-endian
 * </pre>
 *
 * <p>An incarnation is a replica's random id, which changes when the replica loses its data. The
 * replica is then rejoining (it neither votes nor campaigns) until its group's membership records
 * the new id. The node incarnation is the random id of the node's data directory. This class is not
 * thread-safe.
 */
public final class ReplicaFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaFile.class);
  private static final String[] NAMES = {"replica-a", "replica-b"};

  private static final int MAGIC = 0x50524c46; // "FLRP"
  private static final int VERSION = 1;
  private static final int BYTES = LogFormat.ALIGNMENT;
  private static final int CHECKED_BYTES = 72;
  private static final int REJOINING = 1;

  private record Copy(ReplicaRecord record, long sequence) {}

  private final LogIdentity owner;
  private final int group;
  private final DiskFile[] files;
  private ReplicaRecord record;
  private long sequence;

  private ReplicaFile(
      LogIdentity owner, int group, DiskFile[] files, ReplicaRecord record, long sequence) {
    this.owner = owner;
    this.group = group;
    this.files = files;
    this.record = record;
    this.sequence = sequence;
  }

  /**
   * Opens the group's record, or empty if there is none. A damaged, missing or older copy is
   * rewritten from the other one.
   *
   * @param directory the group's directory on the disk
   * @throws ReplicaDamagedException when there was a record once and no copy of it is valid
   */
  public static Optional<ReplicaFile> open(
      Disk disk, String directory, LogIdentity owner, int group) throws IOException {
    // A directory entry may not be durable yet if the process died between a rename and its fsync.
    disk.createDirectories(directory);
    disk.syncDirectory(directory);
    Copy newest = null;
    int newestIndex = 0;
    boolean stale = false;
    int present = 0;
    String problems = "";
    for (int i = 0; i < NAMES.length; i++) {
      String path = directory + "/" + NAMES[i];
      if (!disk.exists(path)) {
        problems += (problems.isEmpty() ? "" : "; ") + path + " is missing";
        continue;
      }
      present++;
      ByteBuffer bytes = DiskFiles.read(disk, path, BYTES).order(ByteOrder.LITTLE_ENDIAN);
      String problem = validationError(bytes, owner, group);
      if (!problem.isEmpty()) {
        problems += (problems.isEmpty() ? "" : "; ") + path + " " + problem;
        continue;
      }
      Copy copy = decode(bytes);
      stale |= newest != null && newest.sequence != copy.sequence;
      if (newest == null || copy.sequence > newest.sequence) {
        newest = copy;
        newestIndex = i;
      }
    }
    if (newest == null) {
      if (present == 0) {
        return Optional.empty();
      }
      throw new ReplicaDamagedException(
          "both copies of term and vote of group " + group + " are unusable: " + problems);
    }
    if (!problems.isEmpty()) {
      LOG.warn(
          "node {} group {} term {}: {}; restored from the other copy",
          owner.node(),
          group,
          newest.record.hardState().term(),
          problems);
    }
    return Optional.of(
        openAndRewrite(
            disk, directory, owner, group, newest, newestIndex, stale || !problems.isEmpty()));
  }

  private static ReplicaFile openAndRewrite(
      Disk disk,
      String directory,
      LogIdentity owner,
      int group,
      Copy newest,
      int newestIndex,
      boolean repair)
      throws IOException {
    DiskFile[] files = new DiskFile[NAMES.length];
    ReplicaFile opened = new ReplicaFile(owner, group, files, newest.record, newest.sequence);
    try {
      for (int i = 0; i < NAMES.length; i++) {
        String path = directory + "/" + NAMES[i];
        if (!disk.exists(path)) {
          opened.createCopy(disk, path);
          disk.syncDirectory(directory);
        }
        files[i] = disk.open(path, Disk.OpenMode.READ_WRITE);
      }
      // A power failure may destroy the copy being written, so the other one must be valid and on
      // disk. The newest copy may be the only valid one: it is synced first and written last. It is
      // written even if both agree, because what was read may be in the kernel's cache only (hazard
      // H32). Writing in place needs no free space.
      files[newestIndex].sync();
      opened.write(
          repair ? newest.sequence + 1 : newest.sequence,
          newest.record,
          NAMES.length - 1 - newestIndex,
          newestIndex);
      return opened;
    } catch (IOException | RuntimeException e) {
      closeAfter(files, e);
      throw e;
    }
  }

  /** Creates a new replica's record; durable on return. */
  public static ReplicaFile create(
      Disk disk, String directory, LogIdentity owner, int group, ReplicaRecord record)
      throws IOException {
    disk.createDirectories(directory);
    DiskFile[] files = new DiskFile[NAMES.length];
    ReplicaFile created = new ReplicaFile(owner, group, files, record, 1);
    try {
      for (int i = 0; i < NAMES.length; i++) {
        String path = directory + "/" + NAMES[i];
        created.createCopy(disk, path);
        files[i] = disk.open(path, Disk.OpenMode.READ_WRITE);
      }
      disk.syncDirectory(directory);
      return created;
    } catch (IOException | RuntimeException e) {
      closeAfter(files, e);
      throw e;
    }
  }

  public ReplicaRecord record() {
    return record;
  }

  /**
   * Stores term and vote; durable on return.
   *
   * @throws IOException when the disk fails: no message may reveal them, and the process must end
   */
  public void saveHardState(HardState hardState) throws IOException {
    if (!hardState.equals(record.hardState())) {
      write(sequence + 1, new ReplicaRecord(record.incarnation(), record.rejoining(), hardState));
    }
  }

  /** Stores a new incarnation after data loss. The replica must then rejoin its group. */
  public void renew(long incarnation, HardState hardState) throws IOException {
    if (incarnation == record.incarnation()) {
      throw new IllegalArgumentException("the new incarnation is the old one");
    }
    write(sequence + 1, new ReplicaRecord(incarnation, /* rejoining= */ true, hardState));
  }

  /** Clears the rejoining flag, once the group has registered this incarnation. */
  public void clearRejoining() throws IOException {
    if (record.rejoining()) {
      write(
          sequence + 1,
          new ReplicaRecord(record.incarnation(), /* rejoining= */ false, record.hardState()));
    }
  }

  private void write(long nextSequence, ReplicaRecord next) throws IOException {
    write(nextSequence, next, 0, 1);
  }

  /** Writes the second copy only when the first is durable. */
  private void write(long nextSequence, ReplicaRecord next, int first, int second)
      throws IOException {
    for (DiskFile file : List.of(files[first], files[second])) {
      file.write(0, encode(nextSequence, next));
      file.sync();
    }
    sequence = nextSequence;
    record = next;
  }

  /** Creates a copy by renaming, so that every file with the final name was valid once. */
  private void createCopy(Disk disk, String path) throws IOException {
    DiskFiles.writeAtomically(disk, path, encode(sequence, record));
  }

  private ByteBuffer encode(long copySequence, ReplicaRecord content) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.putInt(0, MAGIC);
    bytes.putInt(8, VERSION);
    bytes.putInt(12, owner.node());
    bytes.putLong(16, owner.incarnation());
    bytes.putInt(24, group);
    bytes.putInt(28, content.rejoining() ? REJOINING : 0);
    bytes.putLong(32, copySequence);
    bytes.putLong(40, content.incarnation());
    bytes.putLong(48, content.hardState().term());
    bytes.putInt(56, content.hardState().vote());
    bytes.putInt(4, checksum(bytes));
    return bytes;
  }

  /** Returns why these bytes are not this replica's record, or an empty string if they are. */
  private static String validationError(ByteBuffer bytes, LogIdentity owner, int group) {
    if (bytes.remaining() < BYTES) {
      return "is cut short";
    }
    if (bytes.getInt(0) != MAGIC || bytes.getInt(4) != checksum(bytes)) {
      return "fails its checksum";
    }
    if (bytes.getInt(8) != VERSION) {
      return "has version " + bytes.getInt(8) + ", this is " + VERSION;
    }
    if (bytes.getInt(12) != owner.node()
        || bytes.getLong(16) != owner.incarnation()
        || bytes.getInt(24) != group) {
      return "belongs to group %s of node %s in another folder"
          .formatted(bytes.getInt(24), bytes.getInt(12));
    }
    return bytes.getLong(40) == 0 ? "names no incarnation" : "";
  }

  private static Copy decode(ByteBuffer bytes) {
    return new Copy(
        new ReplicaRecord(
            bytes.getLong(40),
            (bytes.getInt(28) & REJOINING) != 0,
            new HardState(bytes.getLong(48), bytes.getInt(56))),
        bytes.getLong(32));
  }

  private static int checksum(ByteBuffer bytes) {
    return DiskFiles.crc32c(bytes.slice(8, CHECKED_BYTES - 8));
  }

  @Override
  public void close() throws IOException {
    for (DiskFile file : files) {
      file.close();
    }
  }

  private static void closeAfter(@Nullable DiskFile[] files, Exception cause) {
    for (DiskFile file : files) {
      DiskFiles.cleanUpAfterFailure(cause, file);
    }
  }
}
