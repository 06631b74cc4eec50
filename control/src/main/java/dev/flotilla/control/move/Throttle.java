package dev.flotilla.control.move;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.task.BackgroundBudget;
import dev.flotilla.proto.task.RequestRate;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tells which groups serve clients, and keeps all their moves within one {@link BackgroundBudget}.
 * A step's cost falls on the replicas, so it is taken from the time until their answer.
 */
final class Throttle {
  /** However slow an empty call was, a step costs this part of its time at least. */
  private static final int MIN_COST_DIVISOR = 4;

  /** The last two times of a call that does no work. */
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

  void setFloorPercent(int percent) {
    budget.setFloorPercent(Math.max(percent, settings.minPercent()));
  }

  /** Notes a group's count of requests. It starts anew with another leader. */
  void observe(int group, long requests) {
    rates.computeIfAbsent(group, _ -> new RequestRate(timers::nanoTime)).observe(requests);
  }

  /** Nothing is left to move, and what was measured says nothing about the next change. */
  void forget() {
    rates.clear();
    roundTrips.clear();
  }

  void noteRoundTrip(int group, long nanos) {
    RoundTrips known = roundTrips.get(group);
    roundTrips.put(group, new RoundTrips(nanos, known == null ? nanos : known.last()));
  }

  /**
   * Charges a step that the group has answered after this time. A round trip is deducted: waiting
   * behind the clients takes nothing from them, and would stall the moves of an overloaded cluster.
   */
  void charge(int group, long nanos, long distanceNanos) {
    RoundTrips trips = roundTrips.get(group);
    long waitedNanos = trips == null ? 0 : Math.min(trips.last(), trips.previous());
    // The replicas of an idle target often share their machines with those of a busy source.
    double busiest = rates.keySet().stream().mapToDouble(id -> rateOf(id, 0)).max().orElse(0);
    // The way to the leader, and from there to a majority, is certainly no work.
    long travelNanos = Math.min(waitedNanos, 2 * distanceNanos);
    long leastNanos = Math.max(0, nanos - travelNanos) / MIN_COST_DIVISOR;
    budget.spend(Math.max(nanos - waitedNanos, leastNanos), busiest);
  }

  private double rateOf(int group, double unknown) {
    RequestRate rate = rates.get(group);
    return rate == null ? unknown : rate.perSecond().orElse(unknown);
  }

  /**
   * A source counts as loaded until its rate is known, which takes a few pages. A target is asked
   * only once in a move, so it counts as idle until then.
   */
  boolean isLoaded(Move move) {
    double source = rateOf(move.getSource(), BackgroundBudget.BUSY_PER_SECOND);
    return budget.share(Math.max(source, rateOf(move.getTarget(), 0))) < 1;
  }

  /** Completes when the move may take its next step; at once without load. */
  CompletableFuture<@Nullable Void> rest(Move move) {
    long latestNanos = timers.nanoTime() + BackgroundBudget.MAX_REST_NANOS;
    // Steps that were still under way, also those of other moves, lengthen the rest.
    return Timers.until(() -> {
      long nanos =
          isLoaded(move) ? Math.min(budget.restNanos(), latestNanos - timers.nanoTime()) : 0;
      if (nanos > 0) {
        listener.rested(nanos);
      }
      return timers.sleep(nanos).thenApply(_ -> nanos <= 0);
    });
  }
}
