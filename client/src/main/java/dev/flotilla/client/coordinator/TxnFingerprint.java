package dev.flotilla.client.coordinator;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.flotilla.proto.kv.v1.Command;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A 32-bit hash of a whole transaction, by which the server's deduplication distinguishes a retry
 * from a different request with the same sequence number. All clients and balancers must compute
 * the same hash, so this is a fixed format: the CRC-32C of each operation's kind and encoded
 * fields, in field-number order. An empty field counts as absent, because an unconditional write
 * may be encoded with an empty condition or without one.
 */
final class TxnFingerprint {
  private TxnFingerprint() {}

  static int of(List<Command> ops) {
    CRC32C hash = new CRC32C();
    for (Command op : ops) {
      try {
        add(op, hash);
      } catch (IOException e) {
        throw new IllegalStateException("a message cannot be read from its own bytes", e);
      }
    }
    return (int) hash.getValue();
  }

  private static void add(Command op, CRC32C hash) throws IOException {
    int kind = op.getOpCase().getNumber();
    // A zero byte separates two operations, because no protobuf field begins with zero.
    hash.update(ByteBuffer.allocate(1 + Integer.BYTES).put((byte) 0).putInt(kind).flip());
    byte[] bytes = op.toByteArray();
    CodedInputStream in = CodedInputStream.newInstance(bytes);
    for (int tag = in.readTag(); WireFormat.getTagFieldNumber(tag) != kind; tag = in.readTag()) {
      in.skipField(tag);
    }
    in.pushLimit(in.readRawVarint32());
    while (!in.isAtEnd()) {
      int start = in.getTotalBytesRead();
      int tag = in.readTag();
      boolean isEmpty =
          WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
              && bytes[in.getTotalBytesRead()] == 0;
      in.skipField(tag);
      if (!isEmpty) {
        hash.update(bytes, start, in.getTotalBytesRead() - start);
      }
    }
  }
}
