package dev.flotilla.transfer;

/** What a copy did with an item: a key, a function library, or a larger part of its source. */
public enum CopyOutcome {
  /** The item was written to the target as the source has it. */
  COPIED(false),
  /** The target already had the same. */
  EQUAL(false),
  /** The item had expired, so nothing was left to copy. */
  EXPIRED(false),
  /** The item is a cluster's own bookkeeping, which means nothing in another cluster. */
  INTERNAL(false),
  /** The target had something else under that name, and still has it. */
  KEPT(true),
  /** The item arrived, but not as the source had it at one instant. */
  CHANGED(true),
  /** The item did not arrive. */
  LEFT_OUT(true),
  /** The copy could not find out whether the item arrived, or whether there is anything to copy. */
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
