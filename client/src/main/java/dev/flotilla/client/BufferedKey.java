package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.operation.DecimalCounter;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Put;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The read set entry and the buffered writes of one key in an optimistic {@link Transaction}. */
final class BufferedKey {
  final ByteString key;
  private final List<Command> writes = new ArrayList<>();

  /** Conditional operations whose failure ends the transaction, such as the check of a lock. */
  final Set<Command> required = new LinkedHashSet<>();

  /** The condition that the key is unchanged since it was read, or null if it has not been read. */
  private @Nullable Condition unchanged;

  private Optional<StoredValue> stored = Optional.empty();

  BufferedKey(ByteString key) {
    this.key = key;
  }

  boolean wasRead() {
    return unchanged != null;
  }

  boolean isWritten() {
    return !writes.isEmpty();
  }

  /** Returns whether the key must be read before {@link #value} can be called. */
  boolean needsRead() {
    return !wasRead() && (writes.isEmpty() || !isBlindWrite(writes.getFirst()));
  }

  void recordRead(Optional<StoredValue> value) {
    stored = value;
    // Unlike the plain revision, the change revision also rises when only the TTL changes. It is 0
    // for an absent key.
    unchanged = Conditions.changeRevisionIs(value.map(StoredValue::changeRevision).orElse(0L));
  }

  void write(Command write) {
    // The commit must test a bound even if its sum is overwritten.
    if (isBlindWrite(write) && writes.stream().noneMatch(op -> hasBounds(op.getAdd()))) {
      writes.clear();
    }
    writes.add(write);
  }

  static boolean hasBounds(Add add) {
    return (add.hasMin() && add.getMin() > Long.MIN_VALUE)
        || (add.hasMax() && add.getMax() < Long.MAX_VALUE);
  }

  /** Returns whether the write's result is independent of the key's previous state. */
  private static boolean isBlindWrite(Command write) {
    return write.hasDelete() || (write.hasPut() && !write.getPut().getKeepTtl());
  }

  /** Returns the operation that validates the read, or an empty list if the key was not read. */
  List<Command> validationOps() {
    return unchanged == null ? List.of() : List.of(KeyMessages.check(key, unchanged));
  }

  /**
   * Returns this key's operations for the commit. The read validation is attached to the first
   * write, which saves an operation.
   */
  List<Command> commitOps() {
    List<Command> ops = new ArrayList<>(writes.isEmpty() ? validationOps() : writes);
    if (unchanged != null && !writes.isEmpty()) {
      ops.set(0, KeyMessages.withCondition(ops.getFirst(), unchanged));
    }
    ops.addAll(0, required);
    return ops;
  }

  /**
   * Returns the value with the buffered writes applied.
   *
   * @throws NotAppliedException if a sum leaves its bounds, or the value is not a number
   */
  Optional<StoredValue> value() {
    Optional<StoredValue> value = stored;
    for (Command write : writes) {
      value =
          switch (write.getOpCase()) {
            case PUT -> Optional.of(apply(write.getPut(), value));
            case ADD -> Optional.of(apply(write.getAdd(), value));
            case TOUCH -> value.map(old -> old.withTtl(write.getTouch().getTtlMillis()));
            case DELETE -> Optional.empty();
            default -> throw new IllegalStateException("not a write: " + write.getOpCase());
          };
    }
    return value;
  }

  private static StoredValue apply(Put put, Optional<StoredValue> before) {
    return uncommittedValue(
        put.getValue(), before.filter(old -> put.getKeepTtl()), put.getTtlMillis());
  }

  private StoredValue apply(Add add, Optional<StoredValue> before) {
    long counter =
        before
            .map(StoredValue::asCounter)
            .orElse(OptionalLong.of(0))
            .orElseThrow(() ->
                new NotAppliedException(
                    Outcome.Reason.INVALID,
                    "add '%s': the key's value is not a decimal 64-bit integer"
                        .formatted(Refusals.printable(key))));
    long sum =
        DecimalCounter.sum(counter, add)
            .orElseThrow(() ->
                NotAppliedException.ofCondition(
                    key,
                    "add '%s': the sum would be outside %s"
                        .formatted(
                            Refusals.printable(key), hasBounds(add) ? "its bounds" : "64 bits")));
    return uncommittedValue(DecimalCounter.toBytes(sum), before, add.getTtlMillis());
  }

  /**
   * Returns a value that has not been committed, and so has no revision.
   *
   * @param keepExpiryOf the previous value, if its expiry is to be kept
   * @param ttlMillis the TTL to use otherwise, or 0 for no expiry
   */
  private static StoredValue uncommittedValue(
      ByteString bytes, Optional<StoredValue> keepExpiryOf, long ttlMillis) {
    long millisLeft =
        keepExpiryOf
            .map(old -> old.timeToLive().map(Duration::toMillis).orElse(-1L))
            .orElse(ttlMillis == 0 ? -1 : ttlMillis);
    return new StoredValue(bytes, 0, StoredValue.UNKNOWN_CHANGE_REVISION, millisLeft);
  }
}
