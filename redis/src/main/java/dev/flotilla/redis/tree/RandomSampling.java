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

/** Uniform random sampling of a collection's elements, for commands such as SRANDMEMBER. */
public final class RandomSampling {
  private RandomSampling() {}

  /**
   * Returns up to {@code count} distinct random ranks in random order. If the count is negative,
   * exactly {@code -count} ranks are drawn with replacement.
   *
   * @throws dev.flotilla.redis.view.LimitExceeded if the sample exceeds the limits
   */
  public static long[] ranks(RandomGenerator random, long size, long count, JobLimits limits) {
    if (size == 0) {
      return new long[0];
    }
    long sampleSize = count < 0 ? -Math.max(count, -Long.MAX_VALUE) : Math.min(count, size);
    limits.checkElementLimits(sampleSize, 0);
    long[] ranks = new long[(int) sampleSize];
    // A partial Fisher-Yates shuffle, which stores only the displaced ranks.
    Map<Long, Long> moved = new HashMap<>();
    for (int i = 0; i < ranks.length; i++) {
      if (count < 0) {
        ranks[i] = nextBelow(random, size);
      } else {
        long swapIndex = i + nextBelow(random, size - i);
        ranks[i] = moved.getOrDefault(swapIndex, swapIndex);
        moved.put(swapIndex, moved.getOrDefault((long) i, (long) i));
      }
    }
    return ranks;
  }

  /**
   * Parses the count of HRANDFIELD or ZRANDMEMBER, which may be followed only by {@code option}.
   * There must be at least two arguments after the command's name.
   */
  public static long parseCount(List<ByteString> arguments, String option) {
    Options options = new Options(arguments, 2);
    long count = Arguments.integer(options.next(), -Long.MAX_VALUE, Long.MAX_VALUE);
    if (options.hasNext()) {
      options.expect(option).expectEnd();
      if (Math.abs(count) > Long.MAX_VALUE / 2) {
        throw new CommandError("ERR value is out of range");
      }
    }
    return count;
  }

  /**
   * Returns a random number below {@code bound}, by scaling. A rerun gets the same random numbers,
   * but the collection's size may have changed slightly. A remainder would then select a completely
   * different rank, whose page would need another fetch.
   */
  private static long nextBelow(RandomGenerator random, long bound) {
    return Math.unsignedMultiplyHigh(random.nextLong(), bound);
  }
}
