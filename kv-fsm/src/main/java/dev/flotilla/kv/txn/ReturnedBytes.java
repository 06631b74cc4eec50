package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import dev.flotilla.proto.operation.TxnLimits;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the size limit of a transaction's response, counting values and parts (sub-records of a
 * key, such as the pages of a collection). A transaction normally fails when it exceeds the limit.
 * A read that allows a partial response omits the remainder instead, and returns its first value
 * and part regardless of the limit.
 */
final class ReturnedBytes {
  /** The result of an operation that is omitted from a partial response. */
  static final CommandResult LEFT_OUT =
      CommandResult.newBuilder().setStatus(Status.STATUS_VALUE_TOO_LARGE).build();

  private final int maxBytes;
  private final boolean isLoose;
  private long bytes;
  private boolean isFull;

  ReturnedBytes(int maxBytes, boolean isLoose) {
    this.maxBytes = maxBytes;
    this.isLoose = isLoose;
  }

  /**
   * Counts a result, and returns it with the requested parts attached.
   *
   * @param parts returns the content for a part number, or null if the part does not exist
   */
  CommandResult add(
      CommandResult result, List<Long> numbers, LongFunction<@Nullable ByteString> parts) {
    boolean isFirst = bytes == 0;
    if (result.hasValue() && !take(result.getValue().size(), isFirst)) {
      return LEFT_OUT;
    }
    if (numbers.isEmpty() || result.getStatus() != Status.STATUS_OK) {
      return result;
    }
    CommandResult.Builder withParts = result.toBuilder();
    for (int i = 0; i < numbers.size() && !isExceeded(); i++) {
      StoredPart.Builder part = StoredPart.newBuilder().setNumber(numbers.get(i));
      ByteString content = parts.apply(part.getNumber());
      if (content != null) {
        part.setContent(content);
      }
      if (!take(TxnLimits.PART_OVERHEAD_BYTES + part.getContent().size(), isFirst && i == 0)) {
        break;
      }
      withParts.addParts(part);
    }
    return withParts.build();
  }

  private boolean take(int more, boolean isFirst) {
    if (isLoose && bytes + more > (isFirst ? TxnLimits.MAX_BYTES : maxBytes)) {
      isFull = true;
      return false;
    }
    bytes += more;
    return true;
  }

  /**
   * Returns whether a partial response has omitted data, after which no further values are read.
   */
  boolean isFull() {
    return isFull;
  }

  /** Returns whether the transaction must fail because it has exceeded the limit. */
  boolean isExceeded() {
    return !isLoose && bytes > maxBytes;
  }

  long bytes() {
    return bytes;
  }
}
