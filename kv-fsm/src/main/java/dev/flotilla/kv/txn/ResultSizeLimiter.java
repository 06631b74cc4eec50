package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.StoredPart;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the size limit of a transaction's response, counting values and parts. A transaction
 * normally fails when it exceeds the limit. A read that allows a partial response omits the
 * remainder instead, and returns its first value and part regardless of the limit.
 */
final class ResultSizeLimiter {
  /** The result of an operation that is omitted from a partial response. */
  static final CommandResult OMITTED =
      CommandResult.newBuilder().setStatus(Status.STATUS_VALUE_TOO_LARGE).build();

  private final int maxBytes;
  private final boolean allowsPartial;
  private long bytes;
  private boolean isFull;

  ResultSizeLimiter(int maxBytes, boolean allowsPartial) {
    this.maxBytes = maxBytes;
    this.allowsPartial = allowsPartial;
  }

  /**
   * Counts a result, and returns it with the requested parts attached. {@code parts} returns a
   * part's content by its number, or null if the part does not exist.
   */
  CommandResult add(
      CommandResult result, List<Long> partNumbers, LongFunction<@Nullable ByteString> parts) {
    boolean isFirst = bytes == 0;
    if (result.hasValue() && !tryAdd(result.getValue().size(), isFirst)) {
      return OMITTED;
    }
    if (partNumbers.isEmpty() || result.getStatus() != Status.STATUS_OK) {
      return result;
    }
    CommandResult.Builder withParts = result.toBuilder();
    for (int i = 0; i < partNumbers.size() && !isExceeded(); i++) {
      StoredPart.Builder part = StoredPart.newBuilder().setNumber(partNumbers.get(i));
      ByteString content = parts.apply(part.getNumber());
      if (content != null) {
        part.setContent(content);
      }
      if (!tryAdd(TxnLimits.PART_OVERHEAD_BYTES + part.getContent().size(), isFirst && i == 0)) {
        break;
      }
      withParts.addParts(part);
    }
    return withParts.build();
  }

  private boolean tryAdd(int size, boolean isFirst) {
    if (allowsPartial && bytes + size > (isFirst ? TxnLimits.MAX_BYTES : maxBytes)) {
      isFull = true;
      return false;
    }
    bytes += size;
    return true;
  }

  /** Returns whether a partial response has omitted data, after which no more values are read. */
  boolean isFull() {
    return isFull;
  }

  /** Returns whether the transaction must fail because it has exceeded the limit. */
  boolean isExceeded() {
    return !allowsPartial && bytes > maxBytes;
  }

  long bytes() {
    return bytes;
  }
}
