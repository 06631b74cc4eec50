package dev.flotilla.kv.operation;

import dev.flotilla.kv.operation.KeyResult.Code;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Condition;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of evaluating a command on a key, before anything is stored: the change, which is
 * null if the command has no effect, and the response to return once that is stored.
 */
public record Evaluation(@Nullable KeyWrite write, KeyResult result) {
  /** Returns an evaluation without a write; see {@link KeyState#result}. */
  static Evaluation unchanged(KeyState key, Code code, long number) {
    return new Evaluation(null, key.result(code, number));
  }

  /** Returns an evaluation that rejects the command because the key is a collection. */
  static Evaluation wrongType(DataRecord current) {
    return new Evaluation(null, KeyResult.wrongType(current));
  }

  /**
   * Evaluates an operation that applies only to an existing key and may return its value. An absent
   * key stays absent, and no revision is consumed. {@code change} is not called if the command has
   * no effect.
   */
  static Evaluation ifPresent(
      KeyState key,
      Condition condition,
      boolean returnValue,
      Function<DataRecord, Evaluation> change) {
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
