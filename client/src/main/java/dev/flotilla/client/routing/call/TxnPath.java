package dev.flotilla.client.routing.call;

import java.util.Locale;

/** How a transaction was carried out, for metrics. */
public enum TxnPath {
  /** A writing transaction within one group, which commits in one phase. */
  ONE_GROUP,
  /** A writing transaction that uses two-phase commit. */
  SEVERAL_GROUPS,
  /** A read-only transaction that writes to no log. */
  SNAPSHOT,
  /** A read-only transaction that took locks, because its keys kept changing or were locked. */
  LOCKING_SNAPSHOT;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
