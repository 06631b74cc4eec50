package dev.flotilla.redis.view;

/** The limits of the Redis port that a command can exceed, as metrics and the status name them. */
public enum RedisLimit {
  /** The memory of one command, MULTI or script, which grows with the balancer's heap. */
  MEMORY,
  /** The size of one ordinary transaction. It is only a limit below level 7. */
  TRANSACTION_SIZE,
  KEY_SIZE,
  VALUE_SIZE,
  /** The computing time, the steps of a script, or the time for fetching the data. */
  TIME,
  /** Any other limit. The error names it. */
  OTHER
}
