package dev.flotilla.client.routing;

import java.util.Locale;

/** The kind of state machine that a Raft group runs. */
public enum GroupKind {
  /** A shard of the key-value store, whose keys are spread over groups by slot. */
  KV,
  /** An ordered, etcd-compatible store with history, in one group that owns no slots. */
  MVCC;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** Returns the name used in configuration and responses. */
  public String text() {
    return text;
  }
}
