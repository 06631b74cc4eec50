package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.RedisRow;
import dev.flotilla.bench.report.Subject;
import java.io.IOException;

/**
 * A workload of the Redis benchmark, bound to one system.
 *
 * @param row the report row under which the results appear
 * @param subject the system that receives the load
 */
record RedisLoad(RedisRow row, Subject subject, RedisLoad.Generator generator) {

  /**
   * Runs the load unmeasured for {@code leadIn} seconds, and then measures it for {@code seconds}.
   */
  interface Generator {
    Reading run(double leadIn, double seconds) throws IOException, InterruptedException;
  }

  RedisLoad(RedisRow row, Generator generator) {
    this(row, Subject.FLOTILLA, generator);
  }
}
