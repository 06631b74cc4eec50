package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.mvcc.v1.KeyValue;

/**
 * A version of a key's value in the etcd-style MVCC store.
 *
 * @param revision the revision of the write
 * @param offset the position of the write within its revision
 * @param version the number of writes since the key was created
 * @param lease the id of the attached lease, or 0 if there is none
 * @param copyId the id of the copy from another store that wrote this version, or 0
 * @param bytes the encoded record
 * @param valueStart the index in {@code bytes} at which the value starts
 */
record VersionedValue(
    long revision,
    int offset,
    long createRevision,
    long version,
    long lease,
    long copyId,
    byte[] bytes,
    int valueStart) {
  private static final int FORMAT = 1;

  // The flags of the optional fields.
  private static final int HAS_LEASE = 1;
  private static final int HAS_COPY_ID = 2;

  static VersionedValue parse(byte[] bytes) {
    RecordReader reader = new RecordReader(bytes, FORMAT);
    long revision = reader.readNumber();
    int offset = reader.readInt();
    long createRevision = reader.readNumber();
    long version = reader.readNumber();
    int flags = reader.readByte();
    long lease = (flags & HAS_LEASE) == 0 ? 0 : reader.readFixedLong();
    long copyId = (flags & HAS_COPY_ID) == 0 ? 0 : reader.readFixedLong();
    return new VersionedValue(
        revision, offset, createRevision, version, lease, copyId, bytes, reader.position());
  }

  static byte[] encode(
      long revision,
      int offset,
      long createRevision,
      long version,
      long lease,
      long copyId,
      ByteString value) {
    RecordWriter writer =
        new RecordWriter(
                2
                    + RecordWriter.sizeOf(revision)
                    + RecordWriter.sizeOf(offset)
                    + RecordWriter.sizeOf(createRevision)
                    + RecordWriter.sizeOf(version)
                    + (lease == 0 ? 0 : 8)
                    + (copyId == 0 ? 0 : 8)
                    + value.size())
            .writeByte(FORMAT)
            .writeNumber(revision)
            .writeNumber(offset)
            .writeNumber(createRevision)
            .writeNumber(version)
            .writeByte((lease == 0 ? 0 : HAS_LEASE) | (copyId == 0 ? 0 : HAS_COPY_ID));
    if (lease != 0) {
      writer.writeFixedLong(lease);
    }
    if (copyId != 0) {
      writer.writeFixedLong(copyId);
    }
    return writer.writeBytes(value).toArray();
  }

  int valueBytes() {
    return bytes.length - valueStart;
  }

  ByteString value() {
    return UnsafeByteOperations.unsafeWrap(bytes, valueStart, valueBytes());
  }

  KeyValue toProto(ByteString key, boolean withValue) {
    KeyValue.Builder result =
        KeyValue.newBuilder()
            .setKey(key)
            .setCreateRevision(createRevision)
            .setModRevision(revision)
            .setVersion(version)
            .setLease(lease);
    return (withValue ? result.setValue(value()) : result).build();
  }
}
