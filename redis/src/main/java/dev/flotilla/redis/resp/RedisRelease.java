package dev.flotilla.redis.resp;

/**
 * The release of Redis whose commands these are. Libraries and scripts choose their features by it.
 */
public final class RedisRelease {
  public static final String TEXT = "7.2.4";

  /** One byte for each part. */
  public static final int NUMBER = 0x07_02_04;

  private RedisRelease() {}
}
