package dev.flotilla.redis.tree;

import java.util.HashMap;
import java.util.Map;
import java.util.random.RandomGenerator;

/** Chooses elements at random, each with the same chance. */
public final class Picks {
  private Picks() {}

  /**
   * Ranks in random order.
   *
   * @param count up to this many different ones; if it is negative, exactly so many that may repeat
   * @throws dev.flotilla.redis.view.LimitExceeded if they pass the {@link ReplyLimit}
   */
  public static long[] ranks(RandomGenerator random, long size, long count) {
    if (size == 0) {
      return new long[0];
    }
    long wanted = count < 0 ? -Math.max(count, -Long.MAX_VALUE) : Math.min(count, size);
    ReplyLimit.require(wanted, 0);
    long[] ranks = new long[(int) wanted];
    // A shuffle of all ranks that stops early, and remembers only those that it has moved.
    Map<Long, Long> moved = new HashMap<>();
    for (int i = 0; i < ranks.length; i++) {
      if (count < 0) {
        ranks[i] = random.nextLong(size);
      } else {
        long place = random.nextLong(i, size);
        ranks[i] = moved.getOrDefault(place, place);
        moved.put(place, moved.getOrDefault((long) i, (long) i));
      }
    }
    return ranks;
  }
}
