package dev.flotilla.redis.command;

/** What a connection's session does for a command, in place of or beside running its handler. */
public enum SessionAction implements CommandTrait {
  /** It only has the handler run. */
  NONE,
  BEGIN_MULTI,
  EXEC,
  DISCARD,
  WATCH,
  UNWATCH,
  SELECT,
  /** Deletes the keys of the selected database in steps. */
  FLUSH_DATABASE,
  FLUSH_ALL_DATABASES,
  /** Waits for this balancer's earlier changes of the channel's subscribers. */
  PUBLISH,
  /** Waits until the other balancers' counts of subscribers are read. */
  COUNT_SUBSCRIBERS,
  /** Answers in the form of a message while the connection is a subscriber in RESP2. */
  PING,
  SUBSCRIBE,
  SUBSCRIBE_TO_PATTERNS,
  SUBSCRIBE_TO_SHARDED,
  UNSUBSCRIBE,
  UNSUBSCRIBE_FROM_PATTERNS,
  UNSUBSCRIBE_FROM_SHARDED;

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
