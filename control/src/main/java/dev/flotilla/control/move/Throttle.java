package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tells which groups serve clients, and keeps their moves within one rate limit. */
final class Throttle {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Fewer requests a second leave so much room that a move need not hold back. */
  private static final long LOADED_PER_SECOND = 200;

  private record Sample(long nanos, long requests) {}

  private final MoveSettings settings;
  private final Timers timers;
  private final Map<Integer, Sample> samples = new TreeMap<>();
  private final Map<Integer, Boolean> loaded = new TreeMap<>();

  /** When the work so far is paid for. */
  private long freeNanos;

  Throttle(MoveSettings settings, Timers timers) {
    this.settings = settings;
    this.timers = timers;
    this.freeNanos = timers.nanoTime();
  }

  /** Notes a group's count of requests. It starts anew with another leader. */
  void observe(int group, long requests) {
    long now = timers.nanoTime();
    Sample last = samples.get(group);
    if (last == null || requests < last.requests()) {
      samples.put(group, new Sample(now, requests));
    } else if (now - last.nanos() >= SAMPLE_NANOS) {
      double perSecond =
          (requests - last.requests()) * (double) SECOND_NANOS / (now - last.nanos());
      samples.put(group, new Sample(now, requests));
      loaded.put(group, perSecond >= LOADED_PER_SECOND);
    }
  }

  /**
   * A source counts as loaded until its rate is known, which takes a few pages. A target is asked
   * only once in a move, so it counts as idle until then.
   */
  boolean isLoaded(Move move) {
    return loaded.getOrDefault(move.getSource(), true)
        || loaded.getOrDefault(move.getTarget(), false);
  }

  /** Completes when the move may go on after this much work; at once without load. */
  CompletableFuture<@Nullable Void> pay(Move move, long bytes, long records) {
    if (!isLoaded(move)) {
      return timers.sleep(0);
    }
    long now = timers.nanoTime();
    long costNanos =
        Math.max(
            bytes * SECOND_NANOS / settings.bytesPerSecond(),
            records * SECOND_NANOS / settings.recordsPerSecond());
    // The time that the work itself took counts, but idle time earns no credit.
    long waitNanos = Math.max(0, freeNanos + costNanos - now);
    freeNanos = now + waitNanos;
    return timers.sleep(waitNanos);
  }
}
