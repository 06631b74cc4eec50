package dev.flotilla.redis.resp;

/** The Redis version that Flotilla reports, by which libraries and scripts choose features. */
public final class RedisRelease {
  public static final String TEXT = "7.4.0";

  /** The version as an integer, with one byte each for major, minor and patch. */
  public static final int NUMBER = 0x07_04_00;

  private RedisRelease() {}
}
