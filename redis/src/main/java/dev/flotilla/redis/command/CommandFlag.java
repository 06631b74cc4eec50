package dev.flotilla.redis.command;

/** What is known of a command before it runs. COMMAND lists the flags in this order. */
public enum CommandFlag implements CommandTrait {
  /** It may change keys. */
  WRITE,
  /** It reads keys and changes none. */
  READONLY,
  /** It may need more space. */
  DENYOOM,
  ADMIN,
  PUBSUB,
  /** A script may not call it. */
  NOSCRIPT,
  /** It follows from {@link CommandTrait.WaitsFor}. */
  BLOCKING,
  LOADING,
  STALE,
  /** Its cost does not grow with the data, or only with its logarithm. */
  FAST,
  /** It is allowed before AUTH. */
  NO_AUTH,
  /** A MULTI may not queue it. */
  NO_MULTI,

  // The rest are not Redis's, so COMMAND leaves them out.

  /** It runs a script, or may read or compile many, so it never runs on the loop. */
  RUNS_SCRIPT,
  /** It needs the libraries of functions, so the first read fetches their key too. */
  CALLS_FUNCTION,
  /** It may change the cluster's data although it lacks {@link #WRITE}, as PUBLISH does. */
  MAY_WRITE,
  /** The command is a flush, which a role can be denied. */
  MASS_DELETION,
  /** It replaces its keys without looking at them. */
  BLIND_WRITE,
  /** It returns the string of its only key, so a cached record answers it without its handler. */
  PLAIN_GET,
  /**
   * It needs the content of the strings that it names, so the first read fetches large ones too.
   */
  READS_STRINGS,
  /** It writes, and is allowed on a full disk. Each write without {@link #DENYOOM} has this. */
  MAKES_ROOM,
  /**
   * It waits for the connection's earlier commands, and the later ones wait for it. Either it needs
   * their results, or it may take long and must not hold up their lane.
   */
  BARRIER,
  /** It runs at once in a MULTI, instead of being queued. */
  RUNS_IN_MULTI,
  /** Lines follow its reply without being asked for, so a MULTI may not queue it. */
  FEEDS_CONNECTION,

  /** A subscriber may send it in RESP2. */
  RUNS_WHILE_SUBSCRIBED,
  /** It changes what the connection's later commands mean, as MULTI and SELECT do. */
  CHANGES_CONNECTION;

  /** Whether Redis has this flag too. */
  boolean isOfRedis() {
    return compareTo(NO_MULTI) <= 0;
  }
}
