package dev.flotilla.balancer.redis;

import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** The latency histogram of one Redis command, with power-of-two buckets. Thread-safe. */
final class CommandLatencies {
  private static final int BUCKETS = 32;

  /** Bucket n counts the calls of up to 2^n microseconds, and the last also all longer ones. */
  private final LongAdder[] buckets =
      Stream.generate(LongAdder::new).limit(BUCKETS).toArray(LongAdder[]::new);

  void record(long nanos) {
    long micros = Math.max(1, Math.ceilDiv(nanos, 1_000));
    buckets[Math.min(buckets.length - 1, Long.SIZE - Long.numberOfLeadingZeros(micros - 1))]
        .increment();
  }

  void clear() {
    Stream.of(buckets).forEach(LongAdder::reset);
  }

  /** Adds the buckets that are not empty, as counters whose names begin with the prefix. */
  void addTo(Statistics statistics, String prefix) {
    for (int i = 0; i < BUCKETS; i++) {
      long count = buckets[i].sum();
      if (count > 0) {
        statistics.counters().put(prefix + i, count);
      }
    }
  }

  /** Formats for LATENCY HISTOGRAM: the counts are cumulative, and empty buckets are left out. */
  static Reply reply(Statistics statistics, String prefix) {
    List<Reply> counts = new ArrayList<>();
    long sum = 0;
    for (int i = 0; i < BUCKETS; i++) {
      long count = statistics.counter(prefix + i);
      if (count > 0) {
        sum += count;
        counts.add(Reply.integer(1L << i));
        counts.add(Reply.integer(sum));
      }
    }
    return Reply.map(
        List.of(
            Reply.bulk("calls"),
            Reply.integer(sum),
            Reply.bulk("histogram_usec"),
            Reply.map(counts)));
  }
}
