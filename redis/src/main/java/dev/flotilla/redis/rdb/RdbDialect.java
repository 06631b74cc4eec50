package dev.flotilla.redis.rdb;

/** The variant of RDB to write. Redis and Valkey encode expiring hash fields incompatibly. */
public enum RdbDialect {
  /** Output that Redis 7.4 can load, and also Redis 7.0 and Valkey if no hash field expires. */
  REDIS,
  /** Output that only Valkey 9.0 or later can load. */
  VALKEY
}
