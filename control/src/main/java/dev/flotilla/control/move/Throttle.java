package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.task.BackgroundBudget;
import dev.flotilla.proto.task.RequestRate;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Throttles moves (slot migrations) while their groups are serving clients. All moves share one
 * {@link BackgroundBudget}, a duty cycle whose share of the time falls to a floor as the request
 * rate grows. The replicas do the actual work, so the cost of a move's step (one command or query)
 * is estimated from its response time.
 */
final class Throttle {
  /**
   * A step is charged at least its duration divided by this number, however high the baseline
   * latency is.
   */
  private static final int MIN_COST_DIVISOR = 4;

  /**
   * The last two latencies of a no-op call to a group. The lower one is the group's baseline
   * latency.
   */
  private record RoundTrips(long last, long previous) {}

  private final MoveSettings settings;
  private final Timers timers;
  private final MoveListener listener;
  private final BackgroundBudget budget;
  private final Map<Integer, RequestRate> rates = new TreeMap<>();
  private final Map<Integer, RoundTrips> roundTrips = new TreeMap<>();

  Throttle(MoveSettings settings, Timers timers, MoveListener listener) {
    this.settings = settings;
    this.timers = timers;
    this.listener = listener;
    this.budget = new BackgroundBudget(timers::nanoTime);
  }

  /** Sets the percentage of the time that moves get even under the highest client load. */
  void setFloorPercent(int percent) {
    budget.setFloorPercent(Math.max(percent, settings.minTimePercent()));
  }

  /** Records a group's cumulative request count, which restarts when the leader changes. */
  void recordRequestCount(int group, long requests) {
    rates.computeIfAbsent(group, _ -> new RequestRate(timers::nanoTime)).observe(requests);
  }

  /**
   * Discards the measurements when no slots are left to move, because they would be stale by the
   * next resharding.
   */
  void reset() {
    rates.clear();
    roundTrips.clear();
  }

  void recordBaselineLatency(int group, long nanos) {
    RoundTrips known = roundTrips.get(group);
    roundTrips.put(group, new RoundTrips(nanos, known == null ? nanos : known.last()));
  }

  /**
   * Charges a step that took the given time. The baseline latency is deducted, because queueing
   * behind client requests costs the clients nothing, and charging for it would stall moves in an
   * overloaded cluster.
   */
  void charge(int group, long nanos, long networkRoundTripNanos) {
    RoundTrips trips = roundTrips.get(group);
    long baselineNanos = trips == null ? 0 : Math.min(trips.last(), trips.previous());
    // Use the busiest group's rate, because the replicas of an idle target often share machines
    // with those of a busy source.
    double busiest = rates.keySet().stream().mapToDouble(id -> rateOf(id, 0)).max().orElse(0);
    // The network time to the leader, and from there to a majority, is never counted as work.
    long networkNanos = Math.min(baselineNanos, 2 * networkRoundTripNanos);
    long minCostNanos = Math.max(0, nanos - networkNanos) / MIN_COST_DIVISOR;
    budget.spend(Math.max(nanos - baselineNanos, minCostNanos), busiest);
  }

  private double rateOf(int group, double defaultRate) {
    RequestRate rate = rates.get(group);
    return rate == null ? defaultRate : rate.perSecond().orElse(defaultRate);
  }

  /**
   * Returns whether the move's source or target group is under client load. A group's request rate
   * is unknown until it has reported its request count repeatedly. The source does so within a few
   * steps, and counts as loaded until then. The target reports only once per move, so its rate may
   * stay unknown throughout, and it then counts as idle.
   */
  boolean isUnderLoad(Move move) {
    double source = rateOf(move.getSource(), BackgroundBudget.BUSY_PER_SECOND);
    return budget.share(Math.max(source, rateOf(move.getTarget(), 0))) < 1;
  }

  /**
   * Returns a future that completes when the move may take its next step, which is immediately if
   * there is no load.
   */
  CompletableFuture<@Nullable Void> awaitBudget(Move move) {
    long deadlineNanos = timers.nanoTime() + BackgroundBudget.MAX_PAUSE_NANOS;
    // Check again after sleeping, because steps that were still in flight, including those of other
    // moves, extend the delay.
    return Timers.repeatUntilDone(() -> {
      long nanos =
          isUnderLoad(move) ? Math.min(budget.pauseNanos(), deadlineNanos - timers.nanoTime()) : 0;
      if (nanos > 0) {
        listener.onThrottled(nanos);
      }
      return timers.sleep(nanos).thenApply(_ -> nanos <= 0);
    });
  }
}
