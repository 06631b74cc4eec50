package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives each job the lane that has one of its keys or an unanswered job of its connection, and
 * starts the lanes' batches. Lanes only give speed and order; the checks of a commit give
 * correctness.
 */
public final class Lanes {
  /** The lane of a key or of a connection, while it has jobs there. */
  static final class Seat {
    private @Nullable Lane lane;
    private int jobs;

    private @Nullable Lane join(@Nullable Lane other) {
      if (lane == null) {
        return other;
      }
      return other == null ? lane.current() : other.merge(lane.current());
    }

    private void take(Lane chosen) {
      lane = chosen;
      jobs++;
    }

    private boolean leave() {
      if (--jobs == 0) {
        lane = null;
      }
      return jobs == 0;
    }
  }

  private static final int MIN_RETURNING = 4;
  private static final long MAX_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final LaneContext context;

  private final Map<ByteString, Seat> keys = new HashMap<>();
  private final Deque<Lane> ready = new ArrayDeque<>();
  private boolean scheduled;

  public Lanes(LaneContext context) {
    this.context = context;
  }

  public void add(Job job) {
    Seat[] seats = new Seat[job.keys.size()];
    Lane lane = job.caller.seat.join(null);
    for (int i = 0; i < seats.length; i++) {
      seats[i] = keys.computeIfAbsent(job.keys.get(i), unused -> new Seat());
      lane = seats[i].join(lane);
    }
    if (lane == null) {
      lane = open(job);
    }
    job.caller.seat.take(lane);
    for (Seat seat : seats) {
      seat.take(lane);
    }
    lane.add(job);
    offer(lane);
  }

  /**
   * The lane of a busy key ends whenever all its clients have their replies, but the rival stays.
   */
  private Lane open(Job job) {
    Lane lane = new Lane();
    for (int i = 0; i < job.keys.size() && context.guesses.distrustsAny(); i++) {
      Long conflictNanos = context.guesses.distrustedSince(job.keys.get(i), context.nanoTime());
      if (conflictNanos != null && job.mayWrite()) {
        lane.noteConflict(conflictNanos);
        break;
      }
    }
    return lane;
  }

  /** A batch is over, and these jobs leave the lane. */
  void ended(Lane lane, List<Job> jobs, long tookNanos) {
    int answeredConnections = release(jobs);
    lane.current().batchEnded();
    linger(lane.current(), answeredConnections, tookNanos);
    offer(lane.current());
  }

  /** Takes jobs out of their lane. Returns how many clients may now send again. */
  int release(List<Job> jobs) {
    int answeredConnections = 0;
    for (Job job : jobs) {
      if (job.caller.seat.leave() && !job.mayBlock()) {
        answeredConnections++;
      }
      for (ByteString key : job.keys) {
        keys.computeIfPresent(key, (unused, seat) -> seat.leave() ? null : seat);
      }
    }
    return answeredConnections;
  }

  /**
   * Clients of a busy key usually send again at once. Without a wait for most of them, they would
   * form two halves that take turns, and pay for two commits.
   */
  private void linger(Lane lane, int answeredConnections, long batchNanos) {
    long nanos = Math.min(MAX_LINGER_NANOS, batchNanos / 3);
    if (answeredConnections >= MIN_RETURNING
        && nanos > 0
        && lane.linger(answeredConnections * 3 / 4)) {
      context.environment.after(
          nanos,
          () -> {
            lane.current().stopLingering();
            offer(lane.current());
          });
    }
  }

  /** The start waits for the loop's next turn, so that what arrives together shares a batch. */
  private void offer(Lane lane) {
    if (lane.isReady() && ready.peekLast() != lane) {
      ready.add(lane);
      if (!scheduled) {
        scheduled = true;
        context.environment.loop().execute(this::startBatches);
      }
    }
  }

  private void startBatches() {
    scheduled = false;
    for (int left = ready.size(); left > 0; left--) {
      Lane lane = ready.remove().current();
      if (lane.isReady()) {
        LaneBatch batch = new LaneBatch(context, new BatchJobs(this, lane, lane.take()));
        if (batch.dropGivenUp() && !context.lone.set(batch)) {
          batch.start();
        }
      }
    }
    context.lone.send();
  }

  public ReadMemory memory() {
    return context.memory;
  }

  /** Whether no job is in a lane or holds memory. */
  public boolean isIdle() {
    return keys.isEmpty() && context.memory.isFree();
  }
}
