package dev.flotilla.redis.rdb;

/**
 * The variant of RDB to write. Servers encode expiring hash fields, and a few sizes in streams,
 * incompatibly.
 */
public enum RdbDialect {
  /** Output for current Redis, which current Valkey also loads if no hash field expires. */
  REDIS,
  /** Output for Redis 7.0, which has no expiring hash fields. */
  REDIS_7,
  /** Output that only Valkey 9.0 or later can load. */
  VALKEY
}
