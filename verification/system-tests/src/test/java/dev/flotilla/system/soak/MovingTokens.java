package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;

/**
 * Keys that are renamed back and forth, often between groups. Each token has exactly one name at
 * any instant, so a listing that is not of one instant would miss a token or count it twice.
 */
final class MovingTokens {
  static final int COUNT = 50;
  static final String PREFIX = "token:";

  private static final String MOVE =
      """
      local from = redis.call('EXISTS', KEYS[1]) == 1 and 1 or 2
      return redis.call('RENAME', KEYS[from], KEYS[3 - from])
      """;
  private static final String COUNT_KEYS = "return #redis.call('KEYS', ARGV[1])";

  private MovingTokens() {}

  static void create(String address) throws IOException {
    try (CheckedRedis redis = CheckedRedis.open(address)) {
      for (int token = 0; token < COUNT; token++) {
        redis.call("SET " + PREFIX + "left:" + token + " value");
      }
    }
  }

  static SoakWorkload<CheckedRedis> mover() {
    return new SoakWorkload<>() {
      private long moves;

      @Override
      public void step(CheckedRedis redis) throws IOException {
        long token = moves++ % COUNT;
        assertThat(
                redis.callWords(
                    "EVAL", MOVE, "2", PREFIX + "left:" + token, PREFIX + "right:" + token))
            .isEqualTo("+OK");
      }
    };
  }

  static SoakWorkload<CheckedRedis> listingScript() {
    return redis ->
        assertThat(redis.callWords("EVAL", COUNT_KEYS, "0", PREFIX + "*")).isEqualTo(":" + COUNT);
  }
}
