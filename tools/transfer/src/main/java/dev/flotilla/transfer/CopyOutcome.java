package dev.flotilla.transfer;

/** What a copy did with a key, a function library, or a larger part of its source. */
public enum CopyOutcome {
  /** It was written to the target as the source has it. */
  COPIED(false),
  /** The target already had the same. */
  EQUAL(false),
  /** It had expired, so nothing was left to copy. */
  EXPIRED(false),
  /** It is a cluster's own bookkeeping, which means nothing in another cluster. */
  INTERNAL(false),
  /** The target had something else under that name, and still has it. */
  KEPT(true),
  /** It arrived, but not as the source had it at one instant. */
  CHANGED(true),
  /** It did not arrive. */
  LEFT_OUT(true),
  /** The copy could not find out whether it arrived, or whether there is anything to copy. */
  UNKNOWN(true);

  private final boolean isFailure;

  CopyOutcome(boolean isFailure) {
    this.isFailure = isFailure;
  }

  /** Returns whether the outcome makes a copy incomplete, unless the user asked for it. */
  boolean isFailure() {
    return isFailure;
  }
}
