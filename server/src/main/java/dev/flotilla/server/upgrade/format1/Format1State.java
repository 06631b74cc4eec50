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
  private static final int STEP_BYTES = 4 << 20;

  private static final int OLD = 1;
  private static final int NEW = 2;

  private static final int TYPE_SESSION = 0x10;
  private static final int TYPE_DATA = 0x20;
  private static final int KEY_HEAD_BYTES = 3;
  private static final int ORDER = 0xFFFD;

  private static final byte[] EMPTY = new byte[0];
  private static final byte[] HEADER = RecordKeys.group(0x00);

  /**
   * The key of the progress marker, which holds the old and new digests so far and the next key to
   * copy. The marker exists only while the copy is incomplete.
   */
  private static final byte[] PROGRESS = RecordKeys.group(0xFF);

  private final KvEngine from;
  private final KvEngine to;
  private final int stepBytes;

  private final List<Map.Entry<byte[], byte[]>> writes = new ArrayList<>();
  private long writtenBytes;
  private long oldDigest;
  private long newDigest;
  private byte[] next = EMPTY;

  Format1State(KvEngine from, KvEngine to) {
    this(from, to, STEP_BYTES);
  }

  Format1State(KvEngine from, KvEngine to, int stepBytes) {
    this.from = from;
    this.to = to;
    this.stepBytes = stepBytes;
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
    return header.length == 0 ? 0 : new RecordReader(header, OLD).readNumber();
  }

  /**
   * Starts or resumes the copy, which is durable when this method returns.
   *
   * @throws IOException if the old records do not match the digest in their header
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
      next = reader.readRest();
    }
    while (readStep()) {
      put(
          PROGRESS,
          new RecordWriter(64)
              .writeFixedLong(oldDigest)
              .writeFixedLong(newDigest)
              .writeBytes(next)
              .toArray());
      write();
    }
    put(PROGRESS, KvEngine.ABSENT);
    put(HEADER, newHeader(header));
    write();
    to.flush();
  }

  /** Reads and converts the next batch, and returns whether more records may follow. */
  private boolean readStep() {
    from.scan(
        next,
        (key, value) -> {
          convert(key, value);
          next = Arrays.copyOf(key, key.length + 1);
          return writtenBytes < stepBytes;
        });
    return writtenBytes >= stepBytes;
  }

  private void convert(byte[] key, byte[] value) {
    int area = RecordKeys.area(key);
    if (area == RecordKeys.EXPIRY) {
      put(key, value);
    } else if (area != RecordKeys.GROUP) {
      byte[] record =
          switch (key[2]) {
            case TYPE_DATA -> data(key, new RecordReader(value, OLD));
            case TYPE_SESSION -> session(new RecordReader(value, OLD));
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
    byte[] rest = new RecordReader(value, OLD).readRest();
    return new RecordWriter(value.length).writeByte(NEW).writeBytes(rest).toArray();
  }

  private byte[] data(byte[] key, RecordReader old) {
    int userKeyBytes = key.length - KEY_HEAD_BYTES;
    byte[] ordered = RecordKeys.allocate(ORDER, userKeyBytes);
    System.arraycopy(key, KEY_HEAD_BYTES, ordered, ordered.length - userKeyBytes, userKeyBytes);
    put(ordered, EMPTY);
    return new RecordWriter(64)
        .writeByte(NEW)
        .writeNumber(old.readNumber())
        .writeNumber(old.readNumber())
        .writeNumber(0)
        .writeBytes(old.readRest())
        .toArray();
  }

  private static byte[] session(RecordReader old) {
    RecordWriter session =
        new RecordWriter(64)
            .writeByte(NEW)
            .writeNumber(old.readNumber())
            .writeNumber(old.readNumber())
            .writeNumber(old.readNumber());
    int count = old.readInt();
    session.writeNumber(count);
    for (int i = 0; i < count; i++) {
      session.writeNumber(old.readNumber());
      byte[] answer =
          new RecordWriter(12).writeByte(old.readByte()).writeNumber(old.readNumber()).toArray();
      byte[] stored = new ExecutedCommand(ExecutedCommand.NO_FINGERPRINT, answer).encode();
      session.writeNumber(stored.length).writeBytes(stored);
    }
    return session.toArray();
  }

  private byte[] newHeader(byte[] header) throws IOException {
    RecordReader old = new RecordReader(header, OLD);
    RecordWriter converted =
        new RecordWriter(header.length)
            .writeByte(OLD)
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
    writtenBytes += key.length + value.length;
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
    writtenBytes = 0;
  }
}
