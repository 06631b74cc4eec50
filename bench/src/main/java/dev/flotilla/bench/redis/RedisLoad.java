package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.RedisRow;
import dev.flotilla.bench.report.Subject;
import java.io.IOException;

/** What one system gets in each of its turns. */
record RedisLoad(RedisRow row, Subject subject, RedisLoad.Generator generator) {

  /** Times are in seconds. */
  interface Generator {
    Reading run(double leadIn, double seconds) throws IOException, InterruptedException;
  }

  RedisLoad(RedisRow row, Generator generator) {
    this(row, Subject.FLOTILLA, generator);
  }
}
