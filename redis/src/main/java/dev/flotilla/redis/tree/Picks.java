package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.JobLimits;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** Chooses elements at random, each with the same chance. */
public final class Picks {
  private Picks() {}

  /**
   * Ranks in random order.
   *
   * @param count up to this many different ones; if it is negative, exactly so many that may repeat
   * @throws dev.flotilla.redis.view.LimitExceeded if they pass the job's limits
   */
  public static long[] ranks(RandomGenerator random, long size, long count, JobLimits limits) {
    if (size == 0) {
      return new long[0];
    }
    long wanted = count < 0 ? -Math.max(count, -Long.MAX_VALUE) : Math.min(count, size);
    limits.requireElements(wanted, 0);
    long[] ranks = new long[(int) wanted];
    // A shuffle of all ranks that stops early, and remembers only those that it has moved.
    Map<Long, Long> moved = new HashMap<>();
    for (int i = 0; i < ranks.length; i++) {
      if (count < 0) {
        ranks[i] = below(random, size);
      } else {
        long place = i + below(random, size - i);
        ranks[i] = moved.getOrDefault(place, place);
        moved.put(place, moved.getOrDefault((long) i, (long) i));
      }
    }
    return ranks;
  }

  /**
   * Reads the count of HRANDFIELD or ZRANDMEMBER, which only this option may follow.
   *
   * @param arguments at least three
   */
  public static long count(List<ByteString> arguments, String option) {
    Options options = new Options(arguments, 2);
    long count = Arguments.integer(options.next(), -Long.MAX_VALUE, Long.MAX_VALUE);
    if (options.hasNext()) {
      options.expect(option).end();
      if (Math.abs(count) > Long.MAX_VALUE / 2) {
        throw new CommandError("ERR value is out of range");
      }
    }
    return count;
  }

  /**
   * A remainder would jump elsewhere when the size changes between two runs of a command. A
   * fraction of the size stays near the pages that have been read for it.
   */
  private static long below(RandomGenerator random, long bound) {
    return Math.unsignedMultiplyHigh(random.nextLong(), bound);
  }
}
