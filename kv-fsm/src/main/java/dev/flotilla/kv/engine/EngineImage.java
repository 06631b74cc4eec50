package dev.flotilla.kv.engine;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Reads and writes the file that holds the entire content of the in-memory storage engine. The
 * format is: magic and version (8 bytes), number of entries (8), for each entry key length (4),
 * value length (4), key and value, then the CRC32C (4) of everything before. Numbers are
 * big-endian, and no data may follow the checksum.
 */
final class EngineImage {
  private static final long MAGIC = 0x464C_4B56_494D_0001L; // FLKVIM, version 1
  private static final int CHUNK_BYTES = 64 << 10;

  private EngineImage() {}

  /** Writes and syncs a new file. The caller must sync the directory. */
  static void write(Disk disk, String path, NavigableMap<byte[], byte[]> entries)
      throws IOException {
    int bytes = 2 * Long.BYTES;
    for (Map.Entry<byte[], byte[]> entry : entries.entrySet()) {
      bytes += 2 * Integer.BYTES + entry.getKey().length + entry.getValue().length;
    }
    ByteBuffer image = ByteBuffer.allocate(bytes).putLong(MAGIC).putLong(entries.size());
    entries.forEach(
        (key, value) -> image.putInt(key.length).putInt(value.length).put(key).put(value));
    CRC32C crc = new CRC32C();
    crc.update(image.array());
    try (DiskFile file = disk.open(path, Disk.OpenMode.CREATE_NEW)) {
      for (int at = 0; at < bytes; at += CHUNK_BYTES) {
        file.write(at, image.slice(at, Math.min(CHUNK_BYTES, bytes - at)));
      }
      file.write(bytes, ByteBuffer.allocate(Integer.BYTES).putInt(0, (int) crc.getValue()));
      file.sync();
    }
  }

  static NavigableMap<byte[], byte[]> read(Disk disk, String path) throws IOException {
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      // The whole image fits into memory, because the engine keeps all its data there.
      ByteBuffer image = ByteBuffer.allocate(Math.toIntExact(file.size()));
      file.read(0, image);
      if (image.hasRemaining() || image.capacity() < 20) {
        throw EngineException.damaged("image " + path + " is cut short");
      }
      image.flip();
      CRC32C crc = new CRC32C();
      crc.update(image.array(), 0, image.capacity() - 4);
      if ((int) crc.getValue() != image.getInt(image.capacity() - 4) || image.getLong() != MAGIC) {
        throw EngineException.damaged("image " + path + " is damaged");
      }
      NavigableMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
      long count = image.getLong();
      for (long i = 0; i < count; i++) {
        byte[] key = new byte[image.getInt()];
        byte[] value = new byte[image.getInt()];
        image.get(key).get(value);
        entries.put(key, value);
      }
      return entries;
    }
  }
}
