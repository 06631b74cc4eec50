package dev.flotilla.server.upgrade.format1;

import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.state.ExecutedCommand;
import dev.flotilla.kv.state.RecordKeys;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.kv.state.StateDigest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Copies a state machine's records from the legacy on-disk format 1 into another storage engine,
 * converting the values to record version 2. Keys are unchanged.
 *
 * <pre>
 * record       version 1                                 version 2
 * data         revision createRevision expiresAt value   adds a change count of 0 before expiresAt, and an entry in the ordered key index
 * session      … count { seqDelta status revision }      … count { seqDelta length fingerprint status revision }
 * header       index term clock digest keys keyBytes     has the digest of the new records
 * all others   differ at most in their version byte
 * </pre>
 *
 * <p>A session record stores a client's recent results for deduplication. Each batch of records is
 * written together with a progress marker, so that the copy can resume after a crash.
 */
final class Format1State {
  private static final int BATCH_BYTES = 4 << 20;

  private static final int OLD_VERSION = 1;
  private static final int NEW_VERSION = 2;

  private static final int TYPE_SESSION = 0x10;
  private static final int TYPE_DATA = 0x20;
  private static final int KEY_PREFIX_BYTES = 3;
  private static final int ORDERED_INDEX_PREFIX = 0xFFFD;

  private static final byte[] EMPTY = new byte[0];

  /** The key of the header record, whose digest is the sum of the hashes of the slots' records. */
  private static final byte[] HEADER = RecordKeys.group(0x00);

  /**
   * The key of the progress marker, which holds the old and new digests so far and the next key to
   * copy. The marker exists only while the copy is incomplete.
   */
  private static final byte[] PROGRESS = RecordKeys.group(0xFF);

  private final KvEngine from;
  private final KvEngine to;
  private final int batchBytes;

  private final List<Map.Entry<byte[], byte[]>> writes = new ArrayList<>();
  private long pendingBytes;
  private long oldDigest;
  private long newDigest;
  private byte[] nextKey = EMPTY;

  Format1State(KvEngine from, KvEngine to) {
    this(from, to, BATCH_BYTES);
  }

  Format1State(KvEngine from, KvEngine to, int batchBytes) {
    this.from = from;
    this.to = to;
    this.batchBytes = batchBytes;
  }

  /**
   * Returns the header record, which identifies the content of an old state, or an empty array if
   * no entry was ever applied.
   */
  static byte[] header(KvEngine old) {
    byte[] header = old.get(HEADER);
    return header == null ? EMPTY : header;
  }

  static long appliedIndex(KvEngine old) {
    byte[] header = header(old);
    return header.length == 0 ? 0 : new RecordReader(header, OLD_VERSION).readNumber();
  }

  /**
   * Starts or resumes the copy, which is durable when this method returns. Throws if the old
   * records do not match the digest in their header.
   */
  void copy() throws IOException {
    byte[] header = header(from);
    if (header.length == 0 || to.get(HEADER) != null) {
      return;
    }
    byte[] progress = to.get(PROGRESS);
    if (progress != null) {
      RecordReader reader = new RecordReader(progress);
      oldDigest = reader.readFixedLong();
      newDigest = reader.readFixedLong();
      nextKey = reader.readRest();
    }
    while (readBatch()) {
      put(
          PROGRESS,
          new RecordWriter(64)
              .writeFixedLong(oldDigest)
              .writeFixedLong(newDigest)
              .writeBytes(nextKey)
              .toArray());
      write();
    }
    put(PROGRESS, KvEngine.ABSENT);
    put(HEADER, newHeader(header));
    write();
    to.flush();
  }

  /** Reads and converts the next batch, and returns whether more records may follow. */
  private boolean readBatch() {
    from.scan(
        nextKey,
        (key, value) -> {
          convert(key, value);
          nextKey = Arrays.copyOf(key, key.length + 1);
          return pendingBytes < batchBytes;
        });
    return pendingBytes >= batchBytes;
  }

  private void convert(byte[] key, byte[] value) {
    // A key's two-byte prefix denotes a slot, the expiry index, or the group's own metadata.
    int keyPrefix = RecordKeys.area(key);
    if (keyPrefix == RecordKeys.EXPIRY) {
      put(key, value);
    } else if (keyPrefix != RecordKeys.GROUP_METADATA) {
      byte[] record =
          switch (key[2]) {
            case TYPE_DATA -> convertData(key, new RecordReader(value, OLD_VERSION));
            case TYPE_SESSION -> convertSession(new RecordReader(value, OLD_VERSION));
            default -> withNewVersion(value);
          };
      oldDigest += StateDigest.change(key, null, value);
      newDigest += StateDigest.change(key, null, record);
      put(key, record);
    } else if (!Arrays.equals(key, HEADER)) {
      put(key, withNewVersion(value));
    }
  }

  private static byte[] withNewVersion(byte[] value) {
    byte[] rest = new RecordReader(value, OLD_VERSION).readRest();
    return new RecordWriter(value.length).writeByte(NEW_VERSION).writeBytes(rest).toArray();
  }

  /**
   * Converts a data record. The change count is the number of revisions from the last write of the
   * value to the last change of the value or its TTL.
   */
  private byte[] convertData(byte[] key, RecordReader old) {
    int userKeyBytes = key.length - KEY_PREFIX_BYTES;
    byte[] orderedIndexKey = RecordKeys.allocateWithPrefix(ORDERED_INDEX_PREFIX, userKeyBytes);
    System.arraycopy(
        key,
        KEY_PREFIX_BYTES,
        orderedIndexKey,
        orderedIndexKey.length - userKeyBytes,
        userKeyBytes);
    put(orderedIndexKey, EMPTY);
    return new RecordWriter(64)
        .writeByte(NEW_VERSION)
        .writeNumber(old.readNumber())
        .writeNumber(old.readNumber())
        .writeNumber(0)
        .writeBytes(old.readRest())
        .toArray();
  }

  /**
   * Converts a session record. Two timestamps and the lowest sequence number that may still execute
   * precede the results, each of which begins with its request's delta-encoded sequence number
   * ({@code seqDelta}).
   */
  private static byte[] convertSession(RecordReader old) {
    RecordWriter session =
        new RecordWriter(64)
            .writeByte(NEW_VERSION)
            .writeNumber(old.readNumber())
            .writeNumber(old.readNumber())
            .writeNumber(old.readNumber());
    int count = old.readInt();
    session.writeNumber(count);
    for (int i = 0; i < count; i++) {
      session.writeNumber(old.readNumber());
      byte[] result =
          new RecordWriter(12).writeByte(old.readByte()).writeNumber(old.readNumber()).toArray();
      // The fingerprint is a hash of the command, which format 1 did not store.
      byte[] stored = new ExecutedCommand(ExecutedCommand.NO_FINGERPRINT, result).encode();
      session.writeNumber(stored.length).writeBytes(stored);
    }
    return session.toArray();
  }

  private byte[] newHeader(byte[] header) throws IOException {
    RecordReader old = new RecordReader(header, OLD_VERSION);
    RecordWriter converted =
        new RecordWriter(header.length)
            .writeByte(OLD_VERSION)
            .writeNumber(old.readNumber())
            .writeNumber(old.readNumber())
            .writeNumber(old.readNumber());
    if (old.readFixedLong() != oldDigest) {
      throw new IOException("the records of a state do not give its digest");
    }
    return converted.writeFixedLong(newDigest).writeBytes(old.readRest()).toArray();
  }

  private void put(byte[] key, byte[] value) {
    writes.add(Map.entry(key, value));
    pendingBytes += key.length + value.length;
  }

  private void write() {
    to.write(
        new KvEngine.KvWrites() {
          @Override
          public boolean isEmpty() {
            return false;
          }

          @Override
          public void replay(BiConsumer<byte[], byte[]> sink) {
            writes.forEach(write -> sink.accept(write.getKey(), write.getValue()));
          }
        });
    writes.clear();
    pendingBytes = 0;
  }
}
