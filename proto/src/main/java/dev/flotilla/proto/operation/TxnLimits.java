package dev.flotilla.proto.operation;

import dev.flotilla.proto.level.Levels;

/** The limits of transactions. Replicas enforce them, so a change needs a new level. */
public final class TxnLimits {
  /** The operations of a transaction that a user sends. */
  public static final int MAX_PUBLIC_OPS = 1_000;

  /** The operations of a transaction whose session keeps all results. */
  public static final int MAX_KEPT_RESULTS = 1_024;

  /** The operations of any transaction. */
  public static final int MAX_OPS = 16_384;

  /**
   * The keys and values that a transaction carries, and the values that it returns. That is room
   * for the largest value, and for the keys, notes and pages that are written with it.
   */
  public static final int MAX_BYTES = ValueLimits.MAX_BYTES + (512 << 10);

  /** The same below level 6, and for every step that does not say that it is large. */
  public static final int EARLIER_MAX_BYTES = 4 << 20;

  /** The values that a transaction returns if its session keeps them. */
  public static final int MAX_KEPT_VALUE_BYTES = 16 << 10;

  /** The edits and the parts that reads ask for, of one transaction in one group. */
  public static final int MAX_PARTS = 65_536;

  /**
   * What each edit of a part, each splice and each part that a read asks for counts towards {@link
   * #MAX_BYTES}, besides its content. It covers their encoding.
   */
  public static final int PART_OVERHEAD_BYTES = 20;

  /**
   * The stored values and parts that a transaction's new expiries and splices make one group write
   * again. A replica holds them in memory at once, although the command is small.
   */
  public static final int MAX_REWRITTEN_BYTES = 32 << 20;

  /** The latest expiry that a command may name. */
  public static final long MAX_EXPIRES_AT_MILLIS = 1L << 62;

  /** An encoded step or its answer: {@link #MAX_BYTES}, and 96 bytes around each operation. */
  public static final int MAX_STEP_BYTES = MAX_BYTES + 96 * MAX_OPS;

  /** A group refuses a Prepare that would lock more keys than this in all. */
  public static final int MAX_LOCKED_KEYS = 65_536;

  /** The attempts of one Forget, and the entries of a page of locks and decisions. */
  public static final int MAX_ATTEMPTS = 1_000;

  /** Keeps a fence far from overflow. */
  public static final long MAX_BALLOT = 1L << 62;

  /** The ballot of all large transactions. An ordinary one that meets it releases its locks. */
  public static final long LARGE_BALLOT = 1;

  /** Of the note of one write. */
  public static final int MAX_NOTE_BYTES = 64 << 10;

  /** The keys or pages that one step of a large transaction handles. */
  public static final int MAX_LARGE_STEP_RECORDS = 1_024;

  /** A step with so many records delays other clients noticeably, so such steps are paced. */
  public static final int HEAVY_STEP_RECORDS = 100;

  /** A step of a large transaction ends after this many bytes, or has a single larger record. */
  public static final int LARGE_STEP_BYTES = 1 << 20;

  /** The refusal of a transaction that exceeds {@link #MAX_REWRITTEN_BYTES}. */
  public static final String REWRITES_TOO_MUCH =
      "a transaction gives a new expiry to, or edits, up to "
          + MAX_REWRITTEN_BYTES
          + " bytes of stored values in one group; split it";

  private TxnLimits() {}

  /** {@link #MAX_BYTES} in a cluster of this level. */
  public static int maxBytes(int level) {
    return level >= Levels.V0_5 ? MAX_BYTES : EARLIER_MAX_BYTES;
  }

  /** One part of a typed key. It fits into an answer of that size together with a small value. */
  public static int maxPartBytes(int maxBytes) {
    return maxBytes - (64 << 10);
  }
}
