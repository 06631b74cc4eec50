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
final class ElementOutlet {
  final RdbLimits limits;
  private final Consumer<Element> receiver;
  private long count;
  private @Nullable String problem;
  private boolean hasExpiredFields;

  ElementOutlet(RdbLimits limits, Consumer<Element> receiver) {
    this.limits = limits;
    this.receiver = receiver;
  }

  ByteString string(RdbInput in) {
    return checked(in.string(limits.elementBytes()));
  }

  ByteString next(PackedElements packed) {
    return checked(packed.next(limits.elementBytes()));
  }

  private ByteString checked(ByteString text) {
    if (text.size() > limits.elementBytes()) {
      refuse(limits.tooLarge());
    }
    return text;
  }

  void add(Element element) {
    if (problem == null) {
      count++;
      receiver.accept(element);
    }
  }

  void skipExpiredField() {
    hasExpiredFields = true;
  }

  void refuse(String reason) {
    problem = problem == null ? reason : problem;
  }

  boolean isRefused() {
    return problem != null;
  }

  RdbValue end(@Nullable CollectionHeader header) {
    return new RdbValue(count, header, problem, hasExpiredFields);
  }
}
