package dev.flotilla.server.node;

import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** Counts the requests that clients send directly to a node, bypassing balancers. Thread-safe. */
final class DirectRequestCounter {
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Sample(long atNanos, long requests) {}

  private final int metaGroupId;
  private final LongSupplier nanoTime;
  private final LongAdder requests = new LongAdder();

  /**
   * Samples of the counter. They are taken when the rate is queried, so that an idle node needs no
   * timer. Guarded by {@code this}.
   */
  private final Deque<Sample> samples = new ArrayDeque<>();

  /** Creates a counter that ignores the metadata group, whose requests only fetch the topology. */
  DirectRequestCounter(int metaGroupId, LongSupplier nanoTime) {
    this.metaGroupId = metaGroupId;
    this.nanoTime = nanoTime;
    samples.add(new Sample(nanoTime.getAsLong(), 0));
  }

  void count(RequestBatch batch) {
    int dataRequests = 0;
    for (Request request : batch.getRequestsList()) {
      dataRequests += request.getGroup() == metaGroupId ? 0 : 1;
    }
    requests.add(dataRequests);
  }

  long total() {
    return requests.sum();
  }

  /**
   * Returns the request rate over about the last ten seconds, or since the previous call if that
   * was longer ago.
   */
  synchronized double perSecond() {
    Sample now = new Sample(nanoTime.getAsLong(), total());
    while (samples.size() > 1 && now.atNanos - samples.getFirst().atNanos > WINDOW_NANOS) {
      samples.removeFirst();
    }
    Sample first = samples.getFirst();
    if (now.atNanos - samples.getLast().atNanos >= SAMPLE_INTERVAL_NANOS) {
      samples.add(now);
    }
    return (now.requests - first.requests)
        * 1e9
        / Math.max(SAMPLE_INTERVAL_NANOS, now.atNanos - first.atNanos);
  }
}
