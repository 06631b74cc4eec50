package dev.flotilla.redis.rdb;

/**
 * The variant of the RDB format to write. Redis and Valkey encode the expiration times of hash
 * fields in mutually incompatible ways.
 */
public enum RdbDialect {
  /**
   * Output that Redis 7.4 can load. If no hash field expires, Redis 7.0 and Valkey can load it too.
   */
  REDIS,
  /** Output that only Valkey 9.0 or later can load. */
  VALKEY
}
