package dev.flotilla.redis.view;

import dev.flotilla.proto.operation.TxnLimits;

/**
 * How much one command, MULTI or script may hold in memory. A job starts with the {@link #ORDINARY}
 * limits, which let many jobs run at once. If it exceeds one, it runs again as a large transaction,
 * with limits that grow with the balancer's heap. The {@code require} methods throw {@link
 * LimitExceeded}.
 */
public interface JobLimits {
  long ORDINARY_ELEMENTS = 1_000_000;
  long ORDINARY_ELEMENT_BYTES = 32 << 20;
  long ORDINARY_SCRIPT_BYTES = 64 << 20;

  JobLimits ORDINARY = new JobLimits() {};

  default boolean isLarge() {
    return false;
  }

  /** Announces the elements that the running command returns, combines or sorts. */
  default void requireElements(long elements, long bytes) {
    if (elements > ORDINARY_ELEMENTS) {
      throw exceeded(
          "ERR the command exceeds the limit of 1000000 elements; use smaller ranges or a scan");
    }
    if (bytes > ORDINARY_ELEMENT_BYTES) {
      throw exceeded(
          "ERR the command exceeds the limit of 32 MiB of elements; use smaller ranges or a scan");
    }
  }

  /** Announces a collection that is to be written whole, before the work for it is done. */
  default void requireWritable(long bytes) {
    if (bytes > TxnLimits.MAX_BYTES) {
      throw exceeded("ERR the collection exceeds the limit of 4.5 MiB that one command writes");
    }
  }

  /** Accounts for the pages that the running command copies; a negative size releases them. */
  default void requirePages(long moreBytes) {}

  /** The memory that the running script may have now. Its commands change that. */
  default long maxScriptBytes() {
    return ORDINARY_SCRIPT_BYTES;
  }

  /** Reports the memory of the running script, before it calls a command. */
  default void setScriptBytes(long bytes) {}

  /** The exception for a job that needs more memory, given the error of an ordinary job. */
  default LimitExceeded exceeded(String ordinaryError) {
    return new LimitExceeded(RedisLimit.TRANSACTION_SIZE, ordinaryError);
  }
}
