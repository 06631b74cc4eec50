package dev.flotilla.system.txn;

import java.util.List;
import java.util.Optional;

/** Sends a caller's transaction as a single request, and throws if the outcome is unknown. */
interface TxnSender {
  sealed interface Op {
    String key();
  }

  record Get(String key) implements Op {}

  record Check(String key, long changeRevision) implements Op {}

  record Put(String key, String value, long changeRevision) implements Op {}

  /** Fails if the sum would be negative. */
  record Add(String key, long delta) implements Op {}

  /**
   * The result of one operation.
   *
   * @param text the value that a get found, or the sum of an add; otherwise empty
   * @param changeRevision the change revision of the key that a get found; otherwise 0
   */
  record Result(String text, long changeRevision) {}

  /** Returns a result for each operation, or nothing if a condition or a bound has failed. */
  Optional<List<Result>> send(List<? extends Op> ops);

  /** Reads the keys atomically. */
  default List<Result> snapshot(List<String> keys) {
    return send(keys.stream().map(Get::new).toList()).orElseThrow();
  }
}
