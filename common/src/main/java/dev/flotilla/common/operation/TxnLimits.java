package dev.flotilla.common.operation;

/**
 * The limits of transactions. Replicas enforce them, so any change needs a new feature level.
 *
 * <p>A <i>step</i> is one message of the two-phase commit. A <i>large transaction</i> does not fit
 * into one log entry, and uses many steps.
 */
public final class TxnLimits {
  /** The maximum number of operations in a transaction that a user sends. */
  public static final int MAX_PUBLIC_OPS = 1_000;

  /** The most operations in a transaction that stores all its results in the session. */
  public static final int MAX_STORED_RESULTS = 1_024;

  /** The most operations in any transaction, including those built from Redis commands. */
  public static final int MAX_OPS = 16_384;

  /**
   * The maximum size of the keys and values that a transaction carries, and of the values that it
   * returns. The limit allows for the largest value plus the keys, parts and notes ({@link
   * #MAX_NOTE_BYTES}) written with it.
   */
  public static final int MAX_BYTES = ValueLimits.MAX_BYTES + (512 << 10);

  /**
   * The value of {@link #MAX_BYTES} before release 0.5 (feature level 6). Steps without the flag
   * for the newer limit keep this one, so that old log entries replay with their original results.
   */
  public static final int LEGACY_MAX_BYTES = 4 << 20;

  /** The maximum size of the returned values if they are stored in the session. */
  public static final int MAX_STORED_RESULT_BYTES = 16 << 10;

  /** The maximum number of part edits and part reads of one transaction in one group. */
  public static final int MAX_PARTS = 65_536;

  /** What each part edit, splice and part read adds to its content towards {@link #MAX_BYTES}. */
  public static final int PART_OVERHEAD_BYTES = 20;

  /**
   * The maximum size of the stored values and parts that one group must rewrite for a transaction's
   * expiry changes and splices. A replica holds them all in memory.
   */
  public static final int MAX_REWRITTEN_BYTES = 32 << 20;

  /** The latest expiry time that a command may specify. */
  public static final long MAX_EXPIRES_AT_MILLIS = 1L << 62;

  /** The maximum size of an encoded step or its response, with the overhead per operation. */
  public static final int MAX_STEP_BYTES = MAX_BYTES + 96 * MAX_OPS;

  /** The maximum number of locked keys in a group. A Prepare that would exceed it is rejected. */
  public static final int MAX_LOCKED_KEYS = 65_536;

  /**
   * The maximum number of finished transactions' commit decisions that one step deletes, and of
   * entries in one response that lists locks and decisions.
   */
  public static final int MAX_CLEANUP_BATCH_SIZE = 1_000;

  /** Leaves room for the higher ballot of an aborted transaction's retry, without overflow. */
  public static final long MAX_BALLOT = 1L << 62;

  /**
   * The ballot of all large transactions. This is the lowest ballot, so a large transaction counts
   * as the oldest, and a conflicting transaction that is not large must release its locks.
   */
  public static final long LARGE_BALLOT = 1;

  /** The maximum size of a note, which is an opaque payload that a write passes on to watchers. */
  public static final int MAX_NOTE_BYTES = 64 << 10;

  /** The maximum number of keys or pages in one step of a large transaction. */
  public static final int MAX_LARGE_STEP_RECORDS = 1_024;

  /** The number of keys or pages from which a step delays other clients noticeably. */
  public static final int HEAVY_STEP_RECORDS = 100;

  /** The maximum size of a step of a large transaction, unless it is a single larger record. */
  public static final int LARGE_STEP_BYTES = 1 << 20;

  /** The error message for a transaction that exceeds {@link #MAX_REWRITTEN_BYTES}. */
  public static final String REWRITE_LIMIT_MESSAGE =
      "a transaction gives a new expiry to, or edits, up to "
          + MAX_REWRITTEN_BYTES
          + " bytes of stored values in one group; split it";

  private TxnLimits() {}

  /** Returns the largest part that fits into a response of {@code maxBytes} with a small value. */
  public static int maxPartBytes(int maxBytes) {
    return maxBytes - (64 << 10);
  }
}
