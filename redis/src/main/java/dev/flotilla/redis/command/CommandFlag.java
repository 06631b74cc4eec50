package dev.flotilla.redis.command;

/** The static properties of a Redis command. COMMAND lists the flags in this order. */
public enum CommandFlag implements CommandTrait {
  /** The command may modify keys. */
  WRITE,
  /** The command reads keys and modifies none. */
  READONLY,
  /** The command may increase the space in use. */
  DENYOOM,
  ADMIN,
  PUBSUB,
  /** The command may not be called from a script. */
  NOSCRIPT,
  /** The command may block. This flag is implied by {@link CommandTrait.WaitsFor}. */
  BLOCKING,
  /** Redis allows the command while it is loading its data. */
  LOADING,
  /** Redis allows the command on a replica with stale data. */
  STALE,
  /** The command runs in constant or logarithmic time. */
  FAST,
  /** The command is allowed before AUTH. */
  NO_AUTH,
  /** The command is not allowed inside MULTI. */
  NO_MULTI,

  // The remaining flags do not exist in Redis, so COMMAND omits them.

  /**
   * The command runs a script, or may read or compile many scripts, so it never runs on an event
   * loop.
   */
  RUNS_SCRIPT,
  /** The command needs the libraries of FUNCTION LOAD, whose key is prefetched with its own. */
  CALLS_FUNCTION,
  /** The command may change stored data although it lacks {@link #WRITE}, as PUBLISH does. */
  MAY_WRITE,
  /** The command flushes a database, which a user's role can forbid. */
  MASS_DELETION,
  /** The command overwrites its keys without reading them. */
  BLIND_WRITE,
  /** The command returns its only key's string, so the cache can reply without the handler. */
  PLAIN_GET,
  /** The command adds its second argument, or else 1, to its key's integer, as INCRBY does. */
  INCREMENTS,
  /** The command subtracts in the same way. */
  DECREMENTS,
  /** The command needs the values of its string keys, so even large ones are prefetched. */
  READS_STRINGS,
  /** The command reads or writes a range of a string, so only a short one is prefetched. */
  USES_STRING_RANGE,
  /** The command writes, but is allowed on a full disk, like all without {@link #DENYOOM}. */
  ALLOWED_ON_FULL_DISK,
  /**
   * The command waits for the connection's earlier commands, and later commands wait for it. Either
   * it needs their results, or it may be slow and must not delay their lane.
   */
  BARRIER,
  /** The balancer runs the command by itself, whatever the cluster's load or health. */
  RUNS_LOCALLY,
  /** The command runs immediately inside MULTI, instead of being queued. */
  NOT_QUEUED_IN_MULTI,
  /** The reply is followed by unsolicited messages, so the command is not allowed in MULTI. */
  FEEDS_CONNECTION,

  /** The local command reports the number of keys, which later writes of its MULTI may change. */
  COUNTS_KEYS,
  /** The balancer builds a reply that may be very large, without reserving its memory first. */
  LARGE_LOCAL_REPLY,
  /** The command is allowed on a subscribed RESP2 connection. */
  RUNS_WHILE_SUBSCRIBED,
  /** The command changes what the connection's later commands mean, as MULTI and SELECT do. */
  CHANGES_CONNECTION;

  /** Returns whether Redis has this flag too. */
  boolean existsInRedis() {
    return compareTo(NO_MULTI) <= 0;
  }
}
