package dev.flotilla.redis.command;

/** What is known of a command before it runs. COMMAND lists the flags in this order. */
public enum CommandFlag {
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
  BLOCKING,
  LOADING,
  STALE,
  /** Its cost does not grow with the data, or only with its logarithm. */
  FAST,
  /** It is allowed before AUTH. */
  NO_AUTH,
  /** A MULTI may not queue it. */
  NO_MULTI,
  /** It runs a script. This is not one of Redis's flags, so COMMAND leaves it out. */
  RUNS_SCRIPT
}
