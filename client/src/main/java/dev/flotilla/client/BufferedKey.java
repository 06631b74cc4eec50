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

/** What a {@link Transaction} has read of one key, and the writes that it keeps for its commit. */
final class BufferedKey {
  final ByteString key;
  private final List<Command> writes = new ArrayList<>();

  /** That the key is still as it was read; null until it has been read. */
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

  /** Whether {@link #value} needs a read first. */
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

  /** Whether the key's state after this write does not depend on that before. */
  private static boolean replacesAll(Command write) {
    return write.hasDelete() || (write.hasPut() && !write.getPut().getKeepTtl());
  }

  /** The operation that tests the read; none if the key was not read. */
  List<Command> check() {
    return unchanged == null ? List.of() : List.of(KeyMessages.check(key, unchanged));
  }

  /** The key's part of the commit. Its first write carries the check, which saves an operation. */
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
   * The value after the writes so far.
   *
   * @throws NotAppliedException when an add overflows, or meets a value that is not a number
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
   * @param expiring the value whose expiry stays
   * @param ttlMillis without one; 0 = no expiry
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
