package dev.flotilla.backup.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.backup.format.ArchiveException.Reason;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the framing of every backup object: a magic number, a format version, an
 * encryption flag, the content, and a CRC32C that also covers the object's name.
 */
final class Envelope {
  static final int VERSION = 1;

  /**
   * The version of the {@code StoredInventory} marker, which makes release 0.3 reject storage that
   * it would misread.
   */
  static final int MARKER_VERSION = 2;

  private static final int MAGIC = 0x464c424b; // "FLBK"
  private static final int HEADER_BYTES = 7;
  private static final int CHECKSUM_BYTES = 4;
  private static final byte PLAIN = 0;
  private static final byte ENCRYPTED = 1;

  private Envelope() {}

  static long size(long contentBytes, @Nullable Encryption encryption) {
    long body = encryption == null ? contentBytes : encryption.encryptedSize(contentBytes);
    return HEADER_BYTES + body + CHECKSUM_BYTES;
  }

  static byte[] wrap(String name, int version, byte[] content, @Nullable Encryption encryption)
      throws ArchiveException {
    byte[] body;
    try {
      body = encryption == null ? content : encryption.encrypt(name, content);
    } catch (GeneralSecurityException e) {
      throw new ArchiveException(Reason.KEY, "cannot encrypt " + name + ": " + e.getMessage(), e);
    }
    ByteBuffer object = ByteBuffer.allocate(HEADER_BYTES + body.length + CHECKSUM_BYTES);
    object.putInt(MAGIC).putShort((short) version).put(encryption == null ? PLAIN : ENCRYPTED);
    return object.put(body).putInt(checksum(name, object.array())).array();
  }

  static byte[] unwrap(String name, byte[] object, @Nullable Encryption encryption)
      throws ArchiveException {
    ByteBuffer bytes = ByteBuffer.wrap(object);
    int length = object.length - HEADER_BYTES - CHECKSUM_BYTES;
    if (length < 0 || bytes.getInt() != MAGIC) {
      throw ArchiveException.damaged(name, "it does not begin like an object of a backup");
    }
    if (bytes.getInt(HEADER_BYTES + length) != checksum(name, object)) {
      throw ArchiveException.damaged(name, "its checksum does not match");
    }
    int version = Short.toUnsignedInt(bytes.getShort());
    if (version != VERSION && !(version == MARKER_VERSION && ObjectNames.isMarker(name))) {
      throw new ArchiveException(
          Reason.VERSION,
          "%s has format version %d, and this release reads only version %d. Use the release that wrote it, or a later one"
              .formatted(name, version, VERSION));
    }
    boolean encrypted = bytes.get() != PLAIN;
    if (encryption == null) {
      if (encrypted) {
        throw new ArchiveException(Reason.KEY, name + " is encrypted. Name its key with --key");
      }
      return Arrays.copyOfRange(object, HEADER_BYTES, HEADER_BYTES + length);
    }
    // Anyone with write access to the storage could have forged an unencrypted object.
    if (!encrypted) {
      throw new ArchiveException(
          Reason.KEY,
          name + " is not encrypted. Leave out --key, or use another target for encrypted backups");
    }
    try {
      return encryption.decrypt(name, object, HEADER_BYTES, length);
    } catch (GeneralSecurityException e) {
      throw new ArchiveException(Reason.KEY, "wrong key: it does not decrypt " + name, e);
    }
  }

  private static int checksum(String name, byte[] object) {
    CRC32C crc = new CRC32C();
    crc.update(name.getBytes(UTF_8));
    crc.update(object, 0, object.length - CHECKSUM_BYTES);
    return (int) crc.getValue();
  }
}
