package dev.flotilla.balancer.redis;

import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;

/** How long the calls of one command took, in buckets that double. It is confined to the loop. */
final class CommandLatencies {
  /** Bucket n counts the calls of up to 2^n microseconds. The last also takes all longer ones. */
  private final long[] buckets = new long[32];

  private long calls;

  void record(long nanos) {
    long micros = Math.max(1, Math.ceilDiv(nanos, 1_000));
    buckets[Math.min(buckets.length - 1, Long.SIZE - Long.numberOfLeadingZeros(micros - 1))]++;
    calls++;
  }

  boolean isEmpty() {
    return calls == 0;
  }

  /** As LATENCY HISTOGRAM has it: the counts are cumulative, and empty buckets are left out. */
  Reply reply() {
    List<Reply> counts = new ArrayList<>();
    long sum = 0;
    for (int i = 0; i < buckets.length; i++) {
      if (buckets[i] > 0) {
        sum += buckets[i];
        counts.add(Reply.integer(1L << i));
        counts.add(Reply.integer(sum));
      }
    }
    return Reply.map(
        List.of(
            Reply.bulk("calls"),
            Reply.integer(calls),
            Reply.bulk("histogram_usec"),
            Reply.map(counts)));
  }
}
