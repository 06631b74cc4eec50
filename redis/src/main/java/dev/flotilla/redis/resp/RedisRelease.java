package dev.flotilla.redis.resp;

import dev.flotilla.proto.level.Levels;

/**
 * The release of Redis whose commands these are. Libraries and scripts choose their features by it.
 */
public enum RedisRelease {
  V7_2("7.2.4", 0x07_02_04),
  V7_4("7.4.0", 0x07_04_00);

  public final String text;

  /** One byte for each part. */
  public final int number;

  RedisRelease(String text, int number) {
    this.text = text;
    this.number = number;
  }

  /** Redis 7.4 promises hash fields that expire, which a cluster stores from level 7 on. */
  public static RedisRelease atLevel(int level) {
    return level >= Levels.V0_6 ? V7_4 : V7_2;
  }
}
