package dev.flotilla.raft.snapshot;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.proto.raft.v1.SnapshotFile;
import dev.flotilla.proto.raft.v1.SnapshotManifest;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Reads and writes the {@code MANIFEST} file of a snapshot's directory: magic, length, CRC32C, then
 * the {@link SnapshotManifest}. The manifest holds the checksums of all other files, so it needs a
 * checksum itself.
 */
final class ManifestFile {
  static final String NAME = "MANIFEST";
  static final int FORMAT_VERSION = 1;

  private static final int MAGIC = 0x464c5331; // "FLS1"
  private static final int HEADER_BYTES = 12;
  private static final int MAX_FILES = 100_000;
  private static final int MAX_NAME_CHARS = 200;

  // A manifest is sent in one message, so it stays below the message size limit.
  private static final int MAX_BYTES = 6 << 20;

  private ManifestFile() {}

  /** Writes and syncs the file; the caller must sync the directory. */
  static void write(Disk disk, String directory, SnapshotManifest manifest) throws IOException {
    byte[] body = manifest.toByteArray();
    if (body.length > MAX_BYTES) {
      throw new SnapshotDamagedException(
          "a snapshot of " + manifest.getFilesCount() + " files is too large");
    }
    ByteBuffer bytes =
        ByteBuffer.allocate(HEADER_BYTES + body.length)
            .putInt(MAGIC)
            .putInt(body.length)
            .putInt(DiskFiles.crc32c(ByteBuffer.wrap(body)))
            .put(body)
            .flip();
    DiskFiles.write(disk, directory + "/" + NAME, bytes);
  }

  /**
   * Reads and validates a manifest.
   *
   * @throws SnapshotDamagedException when the manifest is missing, damaged or invalid
   * @throws IOException when the disk fails
   */
  static SnapshotManifest read(Disk disk, String directory, int group) throws IOException {
    String path = directory + "/" + NAME;
    if (!disk.exists(path)) {
      throw new SnapshotDamagedException(path + " is missing");
    }
    byte[] body;
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
      file.read(0, header);
      header.flip();
      if (header.remaining() < HEADER_BYTES || header.getInt() != MAGIC) {
        throw new SnapshotDamagedException(path + " is not a manifest");
      }
      int length = header.getInt();
      int checksum = header.getInt();
      if (length < 0 || length > MAX_BYTES || file.size() != HEADER_BYTES + (long) length) {
        throw new SnapshotDamagedException(path + " has the wrong length");
      }
      ByteBuffer content = ByteBuffer.allocate(length);
      file.read(HEADER_BYTES, content);
      body = content.array();
      if (content.hasRemaining() || DiskFiles.crc32c(ByteBuffer.wrap(body)) != checksum) {
        throw new SnapshotDamagedException(path + " does not match its checksum");
      }
    }
    SnapshotManifest manifest;
    try {
      manifest = SnapshotManifest.parseFrom(body);
    } catch (InvalidProtocolBufferException e) {
      throw new SnapshotDamagedException(path + " does not parse: " + e.getMessage());
    }
    Optional<String> error = validationError(manifest, group);
    if (error.isPresent()) {
      throw new SnapshotDamagedException(path + ": " + error.get());
    }
    return manifest;
  }

  /**
   * Returns the reason why a manifest is invalid, or empty if it is valid. A manifest may come from
   * a peer, and the names in it become local file names.
   */
  static Optional<String> validationError(SnapshotManifest manifest, int group) {
    if (manifest.getFormatVersion() != FORMAT_VERSION) {
      return Optional.of("unsupported snapshot format " + manifest.getFormatVersion());
    }
    if (manifest.getGroup() != group) {
      return Optional.of("a snapshot of group " + manifest.getGroup() + ", not " + group);
    }
    if (manifest.getIndex() < 1 || manifest.getTerm() < 1) {
      return Optional.of(
          "invalid snapshot index %d or term %d"
              .formatted(manifest.getIndex(), manifest.getTerm()));
    }
    try {
      MembershipCodec.decode(manifest.getMembership().toByteArray());
    } catch (IllegalArgumentException e) {
      return Optional.of("invalid membership: " + e.getMessage());
    }
    return fileListError(manifest);
  }

  static Optional<String> fileListError(SnapshotManifest manifest) {
    if (manifest.getFilesCount() > MAX_FILES || manifest.getSerializedSize() > MAX_BYTES) {
      return Optional.of("too many files: " + manifest.getFilesCount());
    }
    Set<String> names = new HashSet<>();
    long total = 0;
    for (SnapshotFile file : manifest.getFilesList()) {
      String name = file.getName();
      if (!isPlainName(name) || !names.add(name)) {
        return Optional.of("invalid or duplicate file name '" + name + "'");
      }
      total += file.getSizeBytes();
      if (file.getSizeBytes() < 0 || total < 0) {
        return Optional.of("invalid size of file '" + name + "'");
      }
    }
    return Optional.empty();
  }

  /**
   * Returns whether the name is a safe file name. Only ASCII is allowed, because file systems may
   * reject other characters or encode them as several bytes.
   */
  private static boolean isPlainName(String name) {
    if (name.isEmpty()
        || name.length() > MAX_NAME_CHARS
        || name.equals(".")
        || name.equals("..")
        || name.equals(NAME)) {
      return false;
    }
    return name.chars().allMatch(c -> c > ' ' && c < 0x7f && c != '/' && c != '\\');
  }

  static long totalBytes(SnapshotManifest manifest) {
    return manifest.getFilesList().stream().mapToLong(SnapshotFile::getSizeBytes).sum();
  }
}
