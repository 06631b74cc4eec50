package dev.flotilla.redis.rdb;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the decoded elements of one RDB value to a consumer. Once an element cannot be stored,
 * the value is rejected and the remaining elements are dropped, so that the reader can still
 * advance to the end of the value.
 */
final class ElementSink {
  final RdbLimits limits;
  private final Consumer<Element> receiver;
  private long count;
  private @Nullable String rejectionReason;
  private boolean isTooLarge;
  private boolean hasExpiredFields;
  private @Nullable String changeReason;

  ElementSink(RdbLimits limits, Consumer<Element> receiver) {
    this.limits = limits;
    this.receiver = receiver;
  }

  ByteString readString(RdbInput in) {
    return checkSize(in.string(limits.maxElementBytes()));
  }

  ByteString readPacked(PackedElements packed) {
    return checkSize(packed.next(limits.maxElementBytes()));
  }

  private ByteString checkSize(ByteString text) {
    if (text.size() > limits.maxElementBytes()) {
      rejectAsTooLarge();
    }
    return text;
  }

  void add(Element element) {
    if (rejectionReason == null) {
      count++;
      receiver.accept(element);
    }
  }

  void skipExpiredField() {
    hasExpiredFields = true;
  }

  /** Records that the elements lack some of the value's state. */
  void markChanged(String reason) {
    changeReason = changeReason == null ? reason : changeReason;
  }

  void reject(String reason) {
    rejectionReason = rejectionReason == null ? reason : rejectionReason;
  }

  void rejectAsTooLarge() {
    isTooLarge |= !isRejected();
    reject(limits.tooLargeMessage());
  }

  boolean isRejected() {
    return rejectionReason != null;
  }

  /** Returns a summary of the value. */
  RdbValue finish(@Nullable CollectionHeader header) {
    return new RdbValue(count, header, rejectionReason, isTooLarge, hasExpiredFields, changeReason);
  }
}
