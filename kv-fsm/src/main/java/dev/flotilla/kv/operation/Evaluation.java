package dev.flotilla.kv.operation;

import dev.flotilla.kv.operation.KeyResult.Code;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Condition;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of evaluating a command on a key, before anything is stored.
 *
 * @param write the change to store, or null if the command has no effect
 * @param result the response to return once the change is stored
 */
public record Evaluation(@Nullable KeyWrite write, KeyResult result) {
  /**
   * Returns an evaluation without a write, whose result reports the key's current revision.
   *
   * @param number the numeric payload of the result code, such as a value's size, or 0 if it has
   *     none
   */
  static Evaluation unchanged(KeyState key, Code code, long number) {
    return new Evaluation(null, key.result(code, number));
  }

  /**
   * Returns an evaluation that rejects the command because the key is a Redis collection rather
   * than a string.
   */
  static Evaluation wrongType(DataRecord current) {
    return new Evaluation(null, KeyResult.wrongType(current));
  }

  /**
   * Evaluates an operation that applies only to an existing key and may return its value. An absent
   * key stays absent, and no revision is consumed.
   *
   * @param change computes the change from the key's record, and is not called if the command has
   *     no effect
   */
  static Evaluation ifPresent(
      KeyState key,
      Condition condition,
      boolean returnValue,
      Function<DataRecord, Evaluation> change) {
    // The key's record, or null if the key is absent or has expired.
    DataRecord current = key.live();
    if (!key.satisfies(condition)) {
      return unchanged(key, Code.CONDITION_FAILED, 0);
    }
    if (current == null) {
      return unchanged(key, Code.OK, 0);
    }
    if (!returnValue) {
      return change.apply(current);
    }
    if (current.isCollection()) {
      return wrongType(current);
    }
    return current.valueBytes() > KeyResult.MAX_VALUE_BYTES
        ? unchanged(key, Code.VALUE_TOO_LARGE, current.valueBytes())
        : new Evaluation(change.apply(current).write(), KeyResult.withValueOf(current));
  }
}
