package dev.flotilla.control.source;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.source.v1.CheckpointFile;
import dev.flotilla.proto.source.v1.EtcdSnapshotHeader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Reads and writes the file that {@code etcdctl snapshot save} downloads, which contains a
 * checkpoint of one group.
 *
 * <pre>
 * 16 bytes  "FlotillaSnapshot"
 *  4 bytes  the format's version
 *  4 bytes  the header's length
 *           EtcdSnapshotHeader
 *           the checkpoint's files, in the header's order
 *           zeros up to a multiple of 512 bytes
 * 32 bytes  SHA-256 of all preceding bytes
 * </pre>
 *
 * The padding is needed because etcd's client considers a file complete only if its size is a
 * multiple of 512 plus 32 bytes.
 */
public final class EtcdSnapshotFile {
  public static final int VERSION = 1;

  private static final byte[] MAGIC = "FlotillaSnapshot".getBytes(StandardCharsets.US_ASCII);
  private static final int BLOCK_BYTES = 512;
  private static final int DIGEST_BYTES = 32;
  private static final int MAX_HEADER_BYTES = 16 << 20;

  /** The size of the pieces in which a checkpoint's files are fetched. */
  private static final int PART_BYTES = 64 << 20;

  private static final int BUFFER_BYTES = 256 << 10;

  /** The valid file names. Names are used as paths, so the pattern must prevent path traversal. */
  private static final Pattern FILE_NAME = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]{0,199}");

  /** Creates the files of an unpacked checkpoint. {@link #unpack} closes each stream. */
  public interface Destination {
    OutputStream create(String name) throws IOException;
  }

  /** Says what is wrong with a file's content. The message is to follow the file's name. */
  public static final class InvalidSnapshot extends IOException {
    private static final long serialVersionUID = 1;

    InvalidSnapshot(String predicate) {
      super(predicate);
    }

    InvalidSnapshot(String predicate, IOException cause) {
      super(predicate, cause);
    }
  }

  private EtcdSnapshotFile() {}

  public static long sizeBytes(EtcdSnapshotHeader header) {
    return contentBytes(header) + paddingBytes(header) + DIGEST_BYTES;
  }

  private static long contentBytes(EtcdSnapshotHeader header) {
    return MAGIC.length
        + 2L * Integer.BYTES
        + header.getSerializedSize()
        + header.getCheckpoint().getFilesList().stream()
            .mapToLong(CheckpointFile::getSizeBytes)
            .sum();
  }

  private static int paddingBytes(EtcdSnapshotHeader header) {
    return Math.floorMod(-contentBytes(header), BLOCK_BYTES);
  }

  /** Writes the file, of {@link #sizeBytes} bytes. The header must describe the checkpoint. */
  public static void write(EtcdSnapshotHeader header, SourceCheckpoint checkpoint, OutputStream to)
      throws IOException {
    MessageDigest digest = sha256();
    DataOutputStream out = new DataOutputStream(new DigestOutputStream(to, digest));
    out.write(MAGIC);
    out.writeInt(VERSION);
    out.writeInt(header.getSerializedSize());
    header.writeTo(out);
    for (SourceCheckpoint.Part part : checkpoint.parts(PART_BYTES)) {
      try (InputStream in = checkpoint.read(part)) {
        copy(in, part.length(), out);
      }
    }
    out.write(new byte[paddingBytes(header)]);
    to.write(digest.digest());
  }

  /** Returns whether the stream starts with the magic bytes, regardless of the format version. */
  public static boolean startsWithMagic(InputStream in) throws IOException {
    return Arrays.equals(in.readNBytes(MAGIC.length), MAGIC);
  }

  /**
   * Extracts a whole file. The output may be used only if this method returns normally, because the
   * checksum is verified last.
   *
   * @throws IOException with a message that is meant to follow the file's name, such as "is cut
   *     short"
   */
  public static EtcdSnapshotHeader unpack(InputStream from, Destination files) throws IOException {
    MessageDigest digest = sha256();
    DataInputStream in = new DataInputStream(new DigestInputStream(from, digest));
    try {
      EtcdSnapshotHeader header = readHeader(in);
      for (CheckpointFile file : header.getCheckpoint().getFilesList()) {
        try (OutputStream out = files.create(file.getName())) {
          copy(in, file.getSizeBytes(), out);
        }
      }
      in.readFully(new byte[paddingBytes(header)]);
      byte[] expected = digest.digest();
      byte[] stored = new byte[DIGEST_BYTES];
      in.readFully(stored);
      if (!MessageDigest.isEqual(expected, stored) || in.read() >= 0) {
        throw new InvalidSnapshot("is damaged: it fails its checksum");
      }
      return header;
    } catch (EOFException e) {
      throw new InvalidSnapshot("is cut short", e);
    }
  }

  /** Reads only the header, without verifying the checksum. Fails like {@link #unpack}. */
  public static EtcdSnapshotHeader readHeader(InputStream from) throws IOException {
    DataInputStream in = new DataInputStream(from);
    if (!startsWithMagic(in)) {
      throw new InvalidSnapshot(
          "is no snapshot of Flotilla. To bring in the keys of an etcd, see flotilla import");
    }
    try {
      int version = in.readInt();
      if (version != VERSION) {
        throw new InvalidSnapshot(
            "has the format %s, and this release reads only %d"
                .formatted(Integer.toUnsignedString(version), VERSION));
      }
      int length = in.readInt();
      if (length < 0 || length > MAX_HEADER_BYTES) {
        throw new InvalidSnapshot("is damaged: its header has no valid length");
      }
      byte[] header = new byte[length];
      in.readFully(header);
      return validate(EtcdSnapshotHeader.parseFrom(header));
    } catch (InvalidProtocolBufferException e) {
      throw new InvalidSnapshot("is damaged: its header cannot be read", e);
    } catch (EOFException e) {
      throw new InvalidSnapshot("is cut short", e);
    }
  }

  /** Rejects a header with invalid files, or with a feature level from a later release. */
  private static EtcdSnapshotHeader validate(EtcdSnapshotHeader header) throws IOException {
    if (header.getLevel() > Levels.NEWEST) {
      throw new InvalidSnapshot(
          "is of level %d, and this release knows the levels up to %d"
              .formatted(header.getLevel(), Levels.NEWEST));
    }
    Set<String> names = new HashSet<>();
    for (CheckpointFile file : header.getCheckpoint().getFilesList()) {
      if (!FILE_NAME.matcher(file.getName()).matches()
          || !names.add(file.getName())
          || file.getSizeBytes() < 0) {
        throw new InvalidSnapshot("is damaged: its header names an invalid file");
      }
    }
    return header;
  }

  private static void copy(InputStream in, long bytes, OutputStream out) throws IOException {
    byte[] buffer = new byte[(int) Math.min(bytes, BUFFER_BYTES)];
    for (long left = bytes; left > 0; ) {
      int read = in.read(buffer, 0, (int) Math.min(left, buffer.length));
      if (read < 0) {
        throw new EOFException("a file of the checkpoint lacks " + left + " bytes");
      }
      out.write(buffer, 0, read);
      left -= read;
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
