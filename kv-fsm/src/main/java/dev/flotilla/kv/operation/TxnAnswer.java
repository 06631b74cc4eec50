package dev.flotilla.kv.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.UntypedMessages;
import dev.flotilla.kv.state.RecordReader;
import dev.flotilla.kv.state.RecordWriter;
import dev.flotilla.proto.kv.v1.CommandResult;

/**
 * Encodes a transaction's response for the client's session, which stores it to deduplicate
 * retries. Sessions are replicated state, whose bytes must be equal on all replicas. That rules out
 * protobuf, because different releases may serialize the same message differently.
 *
 * <pre>
 * response 0xFE result { result }*
 * result   status flags revision [number(8)] [failedOp] [changeRevision expiresIn] [length value]
 *          [length message] [type]
 * </pre>
 */
public final class TxnAnswer {
  /** The first byte, with which no {@link KeyResult} or {@link BatchResult} begins. */
  private static final int MARKER = 0xFE;

  private static final int EXISTED = 1;

  /** The result has a numeric payload, such as a counter's value. */
  private static final int NUMBER = 2;

  private static final int FAILED_OP = 4;

  /** The result has the key's change revision and the remaining TTL. */
  private static final int CHANGE_REVISION = 8;

  private static final int VALUE = 16;

  /** Only the transaction's outcome is stored, without the results of its operations. */
  private static final int RESULTS_OMITTED = 32;

  private static final int MESSAGE = 64;
  private static final int TYPE = 128;

  private static final int MAX_MESSAGE_CHARS = 200;

  private TxnAnswer() {}

  /** Returns whether a stored response belongs to a transaction. */
  public static boolean isTransactionResult(byte[] response) {
    return (response[0] & 0xFF) == MARKER;
  }

  /** Returns whether the format, which has no parts, nested results or locks, fits the result. */
  public static boolean isStorable(CommandResult result) {
    return result.getStatusValue() > 0
        && result.getRevision() >= 0
        && result.getFailedOp() >= 0
        && result.getChangeRevision() >= 0
        && result.getExpiresInMillis() >= 0
        && result.getMessage().length() <= MAX_MESSAGE_CHARS
        && result.getTypeValue() >= 0
        && result.getPartsCount() == 0
        && result.getResultsCount() == 0
        && result.getLocksCount() == 0;
  }

  public static byte[] encode(CommandResult response) {
    RecordWriter writer = new RecordWriter(8 + 8 * response.getResultsCount()).writeByte(MARKER);
    write(response, writer);
    response.getResultsList().forEach(result -> write(result, writer));
    return writer.toArray();
  }

  public static CommandResult decode(byte[] stored) {
    RecordReader reader = new RecordReader(stored);
    reader.readByte();
    CommandResult.Builder response = read(reader);
    while (!reader.atEnd()) {
      response.addResults(read(reader));
    }
    return response.hasFailedOp() ? UntypedMessages.fromStored(response.build()) : response.build();
  }

  private static void write(CommandResult result, RecordWriter writer) {
    boolean hasChange = result.getChangeRevision() != 0;
    int flags =
        (result.getExisted() ? EXISTED : 0)
            | (result.getNumber() != 0 ? NUMBER : 0)
            | (result.hasFailedOp() ? FAILED_OP : 0)
            | (hasChange ? CHANGE_REVISION : 0)
            | (result.hasValue() ? VALUE : 0)
            | (result.getResultsOmitted() ? RESULTS_OMITTED : 0)
            | (result.getMessage().isEmpty() ? 0 : MESSAGE)
            | (result.getTypeValue() != 0 ? TYPE : 0);
    writer
        .writeNumber(result.getStatusValue())
        .writeNumber(flags)
        .writeNumber(result.getRevision());
    if (result.getNumber() != 0) {
      writer.writeFixedLong(result.getNumber());
    }
    if (result.hasFailedOp()) {
      writer.writeNumber(result.getFailedOp());
    }
    if (hasChange) {
      writer.writeNumber(result.getChangeRevision()).writeNumber(result.getExpiresInMillis());
    }
    if (result.hasValue()) {
      writer.writeNumber(result.getValue().size()).writeBytes(result.getValue());
    }
    if (!result.getMessage().isEmpty()) {
      writer.writeNumber(result.getMessageBytes().size()).writeBytes(result.getMessageBytes());
    }
    if (result.getTypeValue() != 0) {
      writer.writeNumber(result.getTypeValue());
    }
  }

  private static CommandResult.Builder read(RecordReader reader) {
    CommandResult.Builder result = CommandResult.newBuilder().setStatusValue(reader.readInt());
    int flags = reader.readInt();
    result
        .setRevision(reader.readNumber())
        .setExisted((flags & EXISTED) != 0)
        .setResultsOmitted((flags & RESULTS_OMITTED) != 0);
    if ((flags & NUMBER) != 0) {
      result.setNumber(reader.readFixedLong());
    }
    if ((flags & FAILED_OP) != 0) {
      result.setFailedOp(reader.readInt());
    }
    if ((flags & CHANGE_REVISION) != 0) {
      result.setChangeRevision(reader.readNumber()).setExpiresInMillis(reader.readNumber());
    }
    if ((flags & VALUE) != 0) {
      result.setValue(ByteString.copyFrom(reader.readBytes()));
    }
    if ((flags & MESSAGE) != 0) {
      result.setMessageBytes(ByteString.copyFrom(reader.readBytes()));
    }
    if ((flags & TYPE) != 0) {
      result.setTypeValue(reader.readInt());
    }
    return result;
  }
}
