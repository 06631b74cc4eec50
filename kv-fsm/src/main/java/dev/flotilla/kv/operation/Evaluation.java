package dev.flotilla.kv.operation;

import dev.flotilla.kv.operation.KeyResult.Code;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.proto.kv.v1.Condition;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a command would do, and its answer once that is stored.
 *
 * @param write null if it has no effect
 */
public record Evaluation(@Nullable KeyWrite write, KeyResult result) {
  /** No effect, and a result that tells the key's present revision. */
  static Evaluation unchanged(KeyState key, Code code, long number) {
    return new Evaluation(null, key.result(code, number));
  }

  /** No effect, because the key has a type that the command does not expect. */
  static Evaluation wrongType(DataRecord current) {
    return new Evaluation(null, KeyResult.wrongType(current));
  }

  /**
   * For operations that need a present key, and may return its value. An absent key stays absent,
   * and uses no revision.
   *
   * @param change gets the key's record, unless the command has no effect
   */
  static Evaluation ifPresent(
      KeyState key,
      Condition condition,
      boolean returnValue,
      Function<DataRecord, Evaluation> change) {
    DataRecord current = key.live();
    if (!key.meets(condition)) {
      return unchanged(key, Code.CONDITION_FAILED, 0);
    }
    if (current == null) {
      return unchanged(key, Code.OK, 0);
    }
    if (!returnValue) {
      return change.apply(current);
    }
    if (current.isTyped()) {
      return wrongType(current);
    }
    return current.valueBytes() > KeyResult.MAX_VALUE_BYTES
        ? unchanged(key, Code.VALUE_TOO_LARGE, current.valueBytes())
        : new Evaluation(change.apply(current).write(), KeyResult.returning(current));
  }
}
