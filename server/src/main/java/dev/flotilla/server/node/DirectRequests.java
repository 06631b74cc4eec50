package dev.flotilla.server.node;

import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Counts the requests that clients send directly to a node, bypassing the balancers. This class is
 * thread-safe.
 */
final class DirectRequests {
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Reading(long atNanos, long requests) {}

  private final int meta;
  private final LongSupplier nanoTime;
  private final LongAdder requests = new LongAdder();

  /**
   * Samples of the counter. They are taken when the rate is queried, so that an idle node needs no
   * timer. Guarded by {@code this}.
   */
  private final Deque<Reading> readings = new ArrayDeque<>();

  /**
   * Creates a counter.
   *
   * @param meta the id of the metadata group, whose requests are not counted because they only
   *     fetch the topology
   */
  DirectRequests(int meta, LongSupplier nanoTime) {
    this.meta = meta;
    this.nanoTime = nanoTime;
    readings.add(new Reading(nanoTime.getAsLong(), 0));
  }

  void count(RequestBatch batch) {
    int ofUsers = 0;
    for (Request request : batch.getRequestsList()) {
      ofUsers += request.getGroup() == meta ? 0 : 1;
    }
    requests.add(ofUsers);
  }

  long total() {
    return requests.sum();
  }

  /**
   * Returns the request rate over about the last ten seconds, or since the previous call if that
   * was longer ago.
   */
  synchronized double perSecond() {
    Reading now = new Reading(nanoTime.getAsLong(), total());
    while (readings.size() > 1 && now.atNanos - readings.getFirst().atNanos > WINDOW_NANOS) {
      readings.removeFirst();
    }
    Reading first = readings.getFirst();
    if (now.atNanos - readings.getLast().atNanos >= STEP_NANOS) {
      readings.add(now);
    }
    return (now.requests - first.requests)
        * 1e9
        / Math.max(STEP_NANOS, now.atNanos - first.atNanos);
  }
}
