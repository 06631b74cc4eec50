package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.job.Job;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The blocking commands that have started as a {@linkplain Job#isProbe probe}, and are neither
 * parked nor answered yet. No lane orders them before the writes that arrive later. So those writes
 * wait here, or they could add an element and remove it again before the command has looked.
 * Confined to the engine loop.
 */
public final class ArrivingWaiters {
  private final BatchContext context;
  private final Map<ByteString, KeyArrivals> byKey = new HashMap<>();

  /** The arrivals on one key. Writes share the wait, so that a crowd of both stays cheap. */
  private static final class KeyArrivals {
    private final Set<Arrival> unawaited = new LinkedHashSet<>();
    private CompletableFuture<?> awaited = CompletableFuture.allOf();
    private int count;

    void add(Arrival arrival) {
      unawaited.add(arrival);
      count++;
    }

    /** Returns whether others remain. */
    boolean remove(Arrival arrival) {
      unawaited.remove(arrival);
      return --count > 0;
    }

    CompletableFuture<?> await() {
      if (!unawaited.isEmpty()) {
        awaited =
            CompletableFuture.allOf(
                Stream.concat(Stream.of(awaited), unawaited.stream().map(Arrival::await))
                    .toArray(CompletableFuture<?>[]::new));
        unawaited.clear();
      }
      return awaited;
    }
  }

  /** One command's way into the wait queues. */
  public final class Arrival {
    private final List<ByteString> keys;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private boolean isAwaited;

    private Arrival(List<ByteString> keys) {
      this.keys = keys;
    }

    /** Lets the writes go on. Further calls do nothing. */
    public void end() {
      if (ended.complete(true)) {
        for (ByteString key : keys) {
          byKey.computeIfPresent(key, (_, all) -> all.remove(this) ? all : null);
        }
      }
    }

    private CompletableFuture<Boolean> await() {
      if (!isAwaited) {
        isAwaited = true;
        BitSet groups = new BitSet();
        keys.forEach(key -> groups.set(context.groupOf(key)));
        if (groups.cardinality() > 1) {
          endWhenLate(groups);
        }
      }
      return ended;
    }

    /** A write must not wait for a late group that only the blocking command needs. */
    private void endWhenLate(BitSet groups) {
      context.schedule(
          LaneScheduler.STALL_CHECK_NANOS,
          () -> {
            if (ended.isDone() || groups.intersects(context.router.liveness().lateGroups())) {
              end();
            } else {
              endWhenLate(groups);
            }
          });
    }
  }

  ArrivingWaiters(BatchContext context) {
    this.context = context;
  }

  public Arrival add(List<ByteString> keys) {
    Arrival arrival = new Arrival(keys);
    keys.forEach(key -> byKey.computeIfAbsent(key, _ -> new KeyArrivals()).add(arrival));
    return arrival;
  }

  /** Returns a job's prerequisite, which may be null, with the arrivals that it must wait for. */
  @Nullable CompletableFuture<?> addTo(@Nullable CompletableFuture<?> prerequisite, Job job) {
    if (byKey.isEmpty() || !job.mayWrite() || job.mayBlock()) {
      return prerequisite;
    }
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (ByteString key : job.keys) {
      KeyArrivals arrivals = byKey.get(key);
      if (arrivals != null) {
        all.add(arrivals.await());
      }
    }
    if (prerequisite != null) {
      all.add(prerequisite);
    }
    return all.isEmpty() ? null : CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new));
  }
}
