package dev.flotilla.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Queues the threads of a client that wait for the same lock, so that only the first watches the
 * cluster. Otherwise each change would cause a request by every waiter. Thread-safe.
 */
final class LocalWaiters {
  private static final Comparator<Place> ORDER =
      Comparator.<Place>comparingLong(place -> place.rank)
          .thenComparingLong(place -> place.arrival);

  private record Name(int group, ByteString lock) {}

  private final Map<Name, TreeSet<Place>> queues = new HashMap<>();
  private long arrivals;

  /** Queues the current thread behind all waiters whose rank is not higher. */
  synchronized Place join(int group, ByteString lock, long rank) {
    Place place = new Place(new Name(group, lock), rank, arrivals++);
    place.queue.add(place);
    return place;
  }

  /** The place of one thread in a queue. */
  final class Place implements AutoCloseable {
    private final Thread thread = Thread.currentThread();
    private final Name name;
    private final long rank;
    private final long arrival;
    private final TreeSet<Place> queue;

    private Place(Name name, long rank, long arrival) {
      this.name = name;
      this.rank = rank;
      this.arrival = arrival;
      this.queue = queues.computeIfAbsent(name, unused -> new TreeSet<>(ORDER));
    }

    /**
     * Returns whether this thread is the first, or else waits until that may have changed and
     * returns false. An interrupted thread counts as the first, so that its next request fails.
     */
    boolean isFirstOrElseWait(Duration timeout) {
      synchronized (LocalWaiters.this) {
        if (equals(queue.first()) || thread.isInterrupted()) {
          return true;
        }
      }
      LockSupport.parkNanos(this, TimeUnit.NANOSECONDS.convert(timeout));
      return false;
    }

    @Override
    public void close() {
      synchronized (LocalWaiters.this) {
        queue.remove(this);
        if (queue.isEmpty()) {
          queues.remove(name, queue);
        } else {
          LockSupport.unpark(queue.first().thread);
        }
      }
    }
  }
}
