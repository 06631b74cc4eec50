package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.BitSet;
import java.util.Optional;

/**
 * A list of numbered jobs, with a producer and a consumer that blocks. Each acknowledged job must
 * be taken once, except that a pop whose reply is lost may take one job with it.
 */
final class RedisQueue {
  private static final String POP = "BLPOP jobs 25";

  private final BitSet acknowledged = new BitSet();
  private final BitSet taken = new BitSet();
  private int nextJob;
  private int failedPops;

  SoakWorkload<CheckedRedis> producer() {
    return redis -> {
      int job = nextJob++;
      assertThat(redis.call("RPUSH jobs " + job)).startsWith(":");
      acknowledged.set(job);
    };
  }

  SoakWorkload<CheckedRedis> consumer() {
    return new SoakWorkload<>() {
      @Override
      public void step(CheckedRedis redis) throws IOException {
        String reply;
        try {
          reply = redis.call(POP);
        } catch (IOException e) {
          failedPops++;
          throw e;
        }
        if (reply.equals("*-1")) {
          throw new IOException(POP + " got no job");
        }
        take(CheckedRedis.lastWord(reply));
      }

      @Override
      public void verify(CheckedRedis redis) throws IOException {
        Optional<String> job = redis.string("LPOP jobs");
        while (job.isPresent()) {
          take(job.get());
          job = redis.string("LPOP jobs");
        }
        assertThat(acknowledged.stream().filter(number -> !taken.get(number)).boxed().toList())
            .as("acknowledged jobs that nobody got, after %d failed pops", failedPops)
            .hasSizeLessThanOrEqualTo(failedPops);
      }
    };
  }

  private void take(String job) {
    int number = Integer.parseInt(job);
    assertThat(taken.get(number)).as("job %d was taken before", number).isFalse();
    taken.set(number);
  }
}
