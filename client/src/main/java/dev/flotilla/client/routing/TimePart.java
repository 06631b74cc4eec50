package dev.flotilla.client.routing;

import java.util.Locale;

/** What an operation spends time on. */
public enum TimePart {
  /** Behind other commands of its keys or its connection, or for room in a group. */
  QUEUED,
  READING,
  COMPUTING,
  /** For a key that a transaction has locked, or that others keep changing. */
  LOCK,
  /** For its group to have a leader. */
  LEADER,
  /** For its slot to arrive in another group. */
  MOVE,
  COMMITTING;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** The name in JSON and metrics. */
  public String text() {
    return text;
  }
}
