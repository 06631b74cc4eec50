package dev.flotilla.redis.view;

/** The limits that a Redis command can exceed, as named in metrics and in the status output. */
public enum RedisLimit {
  /** The memory limit of one command, MULTI or script, which grows with the balancer's heap. */
  MEMORY,
  /** The size of a transaction that commits in one step. Exceeding it makes a job large. */
  TRANSACTION_SIZE,
  KEY_SIZE,
  VALUE_SIZE,
  /** The computation time, a script's instructions, or the time for fetching the data. */
  TIME,
  /** Any other limit, which the error message names. */
  OTHER
}
