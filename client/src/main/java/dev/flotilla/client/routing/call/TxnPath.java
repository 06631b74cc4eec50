package dev.flotilla.client.routing.call;

import java.util.Locale;

/** How a transaction was carried out, for metrics. */
public enum TxnPath {
  /** It writes, and needs only a Commit. */
  ONE_GROUP,
  /** It writes, and locks the keys outside its anchor's group. */
  SEVERAL_GROUPS,
  /** It only reads, and writes to no log. */
  SNAPSHOT,
  /** It only reads, but its keys kept changing or were locked, so it ran like one that writes. */
  LOCKING_SNAPSHOT;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
