package dev.flotilla.client.routing;

import java.util.Locale;

/** The phases into which an operation's latency is broken down. */
public enum LatencyPhase {
  /** Waiting behind other commands on the same keys or connection, or for capacity in a group. */
  QUEUED,
  READING,
  /** Executing a Redis command or script in the balancer, after its data has been read. */
  COMPUTING,
  /** Waiting for a key that a transaction has locked, or that other writers keep changing. */
  LOCK,
  /** Waiting for the group to have a leader. */
  LEADER,
  /** Waiting for the key's slot to finish migrating to another group. */
  MOVE,
  COMMITTING;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** Returns the name in JSON and metrics. */
  public String text() {
    return text;
  }
}
