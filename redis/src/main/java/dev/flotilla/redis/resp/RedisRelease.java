package dev.flotilla.redis.resp;

import dev.flotilla.proto.level.Levels;

/** The Redis version that Flotilla reports, by which libraries and scripts choose features. */
public enum RedisRelease {
  V7_2("7.2.4", 0x07_02_04),
  V7_4("7.4.0", 0x07_04_00);

  public final String text;

  /** The version as an integer, with one byte each for major, minor and patch. */
  public final int number;

  RedisRelease(String text, int number) {
    this.text = text;
    this.number = number;
  }

  /**
   * Returns the version to report at a feature level. Redis 7.4 implies expiring hash fields, which
   * require the feature level of Flotilla 0.6.
   */
  public static RedisRelease atLevel(int level) {
    return level >= Levels.V0_6 ? V7_4 : V7_2;
  }
}
