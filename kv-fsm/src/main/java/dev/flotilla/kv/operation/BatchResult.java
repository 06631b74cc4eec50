package dev.flotilla.kv.operation;

import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the results of a batch of independent writes for the client's retry session. The format
 * is {@code 0xFF { length result }*}; a result is a {@link KeyResult}, or empty if skipped.
 */
public final class BatchResult {
  /** The first byte of the encoding. No {@link KeyResult} begins with this byte. */
  private static final int MARKER = 0xFF;

  private static final CommandResult SKIPPED =
      CommandResult.newBuilder().setStatus(Status.STATUS_SKIPPED).build();

  private final RecordWriter writer;

  public BatchResult(int writes) {
    writer = new RecordWriter(1 + 5 * writes).writeByte(MARKER);
  }

  /** Appends the next write's result, which is null if it was skipped and must be resent. */
  public void add(@Nullable KeyResult result) {
    if (result == null) {
      writer.writeNumber(0);
    } else {
      byte[] encoded = result.encode();
      writer.writeNumber(encoded.length).writeBytes(encoded);
    }
  }

  public byte[] encode() {
    return writer.toArray();
  }

  /** Returns whether a stored response belongs to a batch. */
  public static boolean isBatchResult(byte[] encoded) {
    return (encoded[0] & 0xFF) == MARKER;
  }

  public static CommandResult toProto(byte[] stored) {
    CommandResult.Builder all = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
    RecordReader reader = new RecordReader(stored);
    reader.readByte();
    while (!reader.atEnd()) {
      byte[] encoded = reader.readBytes();
      all.addResults(encoded.length == 0 ? SKIPPED : KeyResult.decode(encoded).toProto());
    }
    return all.build();
  }
}
