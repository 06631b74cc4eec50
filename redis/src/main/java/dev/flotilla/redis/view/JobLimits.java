package dev.flotilla.redis.view;

import dev.flotilla.common.operation.TxnLimits;

/**
 * The memory limits of one job (a command, a MULTI or a script). A job starts with the {@link
 * #ORDINARY} limits, which let many jobs run concurrently. If it exceeds one of them, it is rerun
 * as a <i>large</i> job, which locks its keys and whose limits grow with the balancer's heap. The
 * methods that check or charge a size throw {@link LimitExceeded}.
 */
public interface JobLimits {
  long ORDINARY_ELEMENTS = 1_000_000;
  long ORDINARY_ELEMENT_BYTES = 32 << 20;
  long ORDINARY_SCRIPT_BYTES = 64 << 20;

  JobLimits ORDINARY = new JobLimits() {};

  default boolean isLarge() {
    return false;
  }

  /** Checks the number and size of the elements that a command returns, combines or sorts. */
  default void checkElementLimits(long elements, long bytes) {
    if (elements > ORDINARY_ELEMENTS) {
      throw exceeded(
          "ERR the command exceeds the limit of 1000000 elements; use smaller ranges or a scan");
    }
    if (bytes > ORDINARY_ELEMENT_BYTES) {
      throw exceeded(
          "ERR the command exceeds the limit of 32 MiB of elements; use smaller ranges or a scan");
    }
  }

  /** Checks the size of a collection that will be written in full, before it is built. */
  default void checkWriteSize(long bytes) {
    if (bytes > TxnLimits.MAX_BYTES) {
      throw exceeded("ERR the collection exceeds the limit of 4.5 MiB that one command writes");
    }
  }

  /**
   * Accounts for the pages of a collection's B+tree that the running command keeps in memory to
   * modify them. A negative size releases them.
   */
  default void chargePageMemory(long moreBytes) {}

  /** Accounts for a large value, or a range of one, that the running command reads and keeps. */
  default void chargeValueRead(long bytes) {}

  /**
   * Makes the job a large one if it is about to pass through more bytes of a large value than an
   * ordinary job may. That saves the work of finding it out page by page.
   */
  default void expectValueBytes(long bytes, boolean isWrite) {}

  /** Reports that so many written bytes share their memory with the job's arguments. */
  default void shareArgumentBytes(long bytes) {}

  /**
   * Returns the memory that the running script may currently use. In a large job, the script shares
   * the job's memory with the commands that it calls.
   */
  default long maxScriptBytes() {
    return ORDINARY_SCRIPT_BYTES;
  }

  /** Reports the memory use of the running script, and returns whether the balancer has as much. */
  default boolean trySetScriptBytes(long bytes) {
    return true;
  }

  /** Accounts for the replies that a MULTI has collected. */
  default void setReplyBytes(long bytes) {}

  /**
   * Returns the exception that makes a batch rerun an ordinary job as a large one. Only a caller
   * outside a batch sees {@code ordinaryError}.
   */
  default LimitExceeded exceeded(String ordinaryError) {
    return new LimitExceeded(RedisLimit.TRANSACTION_SIZE, ordinaryError);
  }
}
