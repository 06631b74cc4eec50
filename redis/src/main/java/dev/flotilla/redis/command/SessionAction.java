package dev.flotilla.redis.command;

/**
 * The special handling that a Redis connection's session (its transaction, selected database and
 * subscriptions) gives a command, instead of or in addition to running the command's handler.
 */
public enum SessionAction implements CommandTrait {
  /** Only runs the command's handler. */
  NONE,
  BEGIN_MULTI,
  EXEC,
  DISCARD,
  WATCH,
  UNWATCH,
  SELECT,
  /** Deletes the keys of the selected database in batches. */
  FLUSH_DATABASE,
  FLUSH_ALL_DATABASES,
  /** Delays the reply until the other balancers no longer trust their cached scripts. */
  FLUSH_SCRIPTS,
  /**
   * Waits for the SUBSCRIBE and UNSUBSCRIBE commands on the channel that this balancer has received
   * but not yet confirmed, so that the message cannot overtake them.
   */
  PUBLISH,
  /** Waits until the subscriber counts that the reply needs are up to date. */
  COUNT_SUBSCRIBERS,
  /** Replies in the format of a Pub/Sub message if the connection is a RESP2 subscriber. */
  PING,
  SUBSCRIBE,
  SUBSCRIBE_TO_PATTERNS,
  SUBSCRIBE_TO_SHARDED,
  UNSUBSCRIBE,
  UNSUBSCRIBE_FROM_PATTERNS,
  UNSUBSCRIBE_FROM_SHARDED;

  /** The time for which a balancer runs a cached script without checking for a flush. */
  public static final long SCRIPT_TRUST_MILLIS = 1000;

  public boolean subscribes() {
    return this == SUBSCRIBE || this == SUBSCRIBE_TO_PATTERNS || this == SUBSCRIBE_TO_SHARDED;
  }

  public boolean changesSubscriptions() {
    return subscribes()
        || this == UNSUBSCRIBE
        || this == UNSUBSCRIBE_FROM_PATTERNS
        || this == UNSUBSCRIBE_FROM_SHARDED;
  }
}
