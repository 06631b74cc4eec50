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
 * Counts the values and parts in an answer. A transaction fails when they exceed the limit. A loose
 * read leaves out the rest instead, and returns its first value and part whatever its limit is.
 */
final class ReturnedBytes {
  /** The result of a loose read's operation for which the answer had no room. */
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
   * Counts a result, and adds the parts with these numbers to it.
   *
   * @param parts gives null for a part that does not exist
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

  /** Whether a loose read has left something out. It then reads no further value. */
  boolean isFull() {
    return isFull;
  }

  /** Whether the transaction fails. */
  boolean isExceeded() {
    return !isLoose && bytes > maxBytes;
  }

  long bytes() {
    return bytes;
  }
}
