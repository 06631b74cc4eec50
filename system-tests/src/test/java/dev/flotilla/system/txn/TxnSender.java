package dev.flotilla.system.txn;

import java.util.List;
import java.util.Optional;

/** One caller's way to send a transaction as a single request. It throws if no outcome is known. */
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
   * @param text the value that a get has found, or the sum of an add; otherwise empty
   * @param changeRevision of a key that a get has found; otherwise 0
   */
  record Result(String text, long changeRevision) {}

  /** Returns a result for each operation, or nothing if a condition or a bound has failed. */
  Optional<List<Result>> send(List<? extends Op> ops);

  /** The keys' values of one instant. */
  default List<Result> snapshot(List<String> keys) {
    return send(keys.stream().map(Get::new).toList()).orElseThrow();
  }
}
