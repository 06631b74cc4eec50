package dev.flotilla.client.routing;

import java.util.Locale;

/** The state machine of a group. */
public enum GroupKind {
  /** Keys spread over groups by slot. */
  KV,
  /** One ordered keyspace with history, whole in this group. Owns no slots. */
  MVCC;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** The name used in configuration and responses. */
  public String text() {
    return text;
  }
}
