package dev.flotilla.redis.view;

import java.util.Locale;

/** What a key holds. */
public enum KeyType {
  STRING,
  LIST,
  SET,
  ZSET,
  HASH,
  STREAM;

  private final String redisName = name().toLowerCase(Locale.ROOT);

  /** As TYPE answers it. */
  public String redisName() {
    return redisName;
  }
}
