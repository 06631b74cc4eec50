package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.proto.operation.DecimalCounter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The read set entry and the buffered writes of one key in an optimistic {@link Transaction}. */
final class BufferedKey {
  final ByteString key;
  private final List<Command> writes = new ArrayList<>();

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
    return !wasRead() && (writes.isEmpty() || !replacesAll(writes.getFirst()));
  }

  void read(Optional<StoredValue> value) {
    stored = value;
    unchanged = Conditions.changeRevisionIs(value.map(StoredValue::changeRevision).orElse(0L));
  }

  void write(Command write) {
    if (replacesAll(write)) {
      writes.clear();
    }
    writes.add(write);
  }

  /** Returns whether the write's result is independent of the key's previous state. */
  private static boolean replacesAll(Command write) {
    return write.hasDelete() || (write.hasPut() && !write.getPut().getKeepTtl());
  }

  /** Returns the operation that validates the read, or an empty list if the key was not read. */
  List<Command> check() {
    return unchanged == null ? List.of() : List.of(KeyMessages.check(key, unchanged));
  }

  /**
   * Returns this key's operations for the commit. The read validation is attached to the first
   * write, which saves an operation.
   */
  List<Command> commit() {
    if (writes.isEmpty()) {
      return check();
    }
    List<Command> ops = new ArrayList<>(writes);
    if (unchanged != null) {
      ops.set(0, KeyMessages.withCondition(ops.getFirst(), unchanged));
    }
    return ops;
  }

  /**
   * Returns the value with the buffered writes applied.
   *
   * @throws NotAppliedException if an addition overflows, or is applied to a value that is not a
   *     number
   */
  Optional<StoredValue> value() {
    Optional<StoredValue> value = stored;
    for (Command write : writes) {
      value =
          switch (write.getOpCase()) {
            case PUT -> Optional.of(after(write.getPut(), value));
            case ADD -> Optional.of(after(write.getAdd(), value));
            case TOUCH -> value.map(old -> old.touched(write.getTouch().getTtlMillis()));
            case DELETE -> Optional.empty();
            default -> throw new IllegalStateException("not a write: " + write.getOpCase());
          };
    }
    return value;
  }

  private static StoredValue after(Put put, Optional<StoredValue> before) {
    return unwritten(put.getValue(), before.filter(old -> put.getKeepTtl()), put.getTtlMillis());
  }

  private StoredValue after(Add add, Optional<StoredValue> before) {
    long counter =
        before
            .map(StoredValue::asCounter)
            .orElse(OptionalLong.of(0))
            .orElseThrow(() ->
                refused(Outcome.Reason.INVALID, "the key's value is not a decimal 64-bit integer"));
    long sum =
        DecimalCounter.sum(counter, add)
            .orElseThrow(
                () -> refused(Outcome.Reason.CONDITION, "the sum would be outside 64 bits"));
    return unwritten(DecimalCounter.toBytes(sum), before, add.getTtlMillis());
  }

  private NotAppliedException refused(Outcome.Reason reason, String why) {
    return new NotAppliedException(reason, "add '" + Refusals.printable(key) + "': " + why);
  }

  /**
   * Returns a value that has not been committed, and so has no revision.
   *
   * @param expiring the previous value, if its expiry is to be kept
   * @param ttlMillis the TTL to use otherwise, or 0 for no expiry
   */
  private static StoredValue unwritten(
      ByteString bytes, Optional<StoredValue> expiring, long ttlMillis) {
    long millisLeft =
        expiring
            .map(old -> old.timeToLive().map(Duration::toMillis).orElse(-1L))
            .orElse(ttlMillis == 0 ? -1 : ttlMillis);
    return new StoredValue(bytes, 0, StoredValue.UNKNOWN, millisLeft);
  }
}
