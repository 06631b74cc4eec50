package dev.flotilla.redis.rdb;

/** Redis and Valkey store the deadlines of hash fields in forms that the other refuses. */
public enum RdbDialect {
  /** Redis 7.4 loads all of it. Without such deadlines, so do Redis 7.0 and Valkey. */
  REDIS,
  /** Only Valkey loads it, from 9.0 on. */
  VALKEY
}
