package dev.flotilla.common.admission;

import dev.flotilla.common.admission.Demand.Kind;
import dev.flotilla.common.admission.WindowSize.Load;
import dev.flotilla.common.liveness.Liveness;
import java.util.Arrays;

/**
 * Limits one kind of work in flight to one group, to a size that {@link WindowSize} adjusts. The
 * excess waits in the balancer, where waiting costs nothing.
 *
 * <p>While the group is live, a request that takes unusually long is waiting for something else,
 * such as a lock or another group, and must not keep others out. So only the requests of the last
 * two <i>generations</i> count, each of which lasts two usual latencies. While the group is not
 * live, only a few <i>probes</i> start, because a request for a dead group costs retries.
 */
final class Window {
  /** How often sizes are adjusted. */
  static final long INTERVAL_NANOS = 100_000_000L;

  /** After so long without requests, a window returns to its idle size. */
  static final long IDLE_NANOS = 1_000_000_000L;

  /**
   * Pauses always leave this rate, so that bulk work ends under any load. The windows in use divide
   * it, because their groups share nodes and the balancer.
   */
  private static final int LEAST_UNITS_PER_SECOND = 9_000;

  /** No window gets more than this part of that rate, because one thread applies its work. */
  private static final int LEAST_DIVISOR = 3;

  private static final long MAX_PAUSE_NANOS = 250_000_000L;
  private static final int PROBE_UNITS = 16;
  private static final long MAX_BASE_NANOS = 250_000_000L;

  /** A request's part of a window. */
  record Place(Window window, int units, long generation, boolean isProbe) {}

  final Kind kind;
  final WaitingLine line = new WaitingLine();
  final int group;
  private final Liveness liveness;

  /** The time before which no request starts. */
  long pauseEndNanos;

  boolean isResumeScheduled;

  private double size;
  private int mostUsedUnits;

  /** Whether the window has shrunk for other requests, and has not regained its idle size. */
  private boolean yields;

  private long generation;
  private long generationStartNanos;
  private int currentUnits;
  private int previousUnits;
  private int probeUnits;

  /** When one more probe may start, because the others may be stuck although the group is back. */
  private long nextProbeNanos;

  /**
   * The least recent latency of requests to this group alone, and of those to several groups. It is
   * due to disks and distance rather than to load.
   */
  private final long[] baseNanos = {MAX_BASE_NANOS, MAX_BASE_NANOS};

  private long usualNanos;
  private long intervalStartNanos;
  private long targetNanos;
  private final Load load = new Load();

  Window(Kind kind, int group, Liveness liveness, long nowNanos) {
    this.liveness = liveness;
    this.kind = kind;
    this.group = group;
    this.size = kind.idleUnits;
    this.generationStartNanos = nowNanos;
    this.intervalStartNanos = nowNanos;
    this.pauseEndNanos = nowNanos;
  }

  int size() {
    return (int) size;
  }

  /** Returns the mean latency of the last interval that had answers. */
  long usualNanos() {
    return usualNanos;
  }

  private int unitsInFlight() {
    return currentUnits + previousUnits;
  }

  /** Returns whether a request has run in this interval, or waits. */
  boolean isInUse() {
    return mostUsedUnits > 0 || line.hasTurns();
  }

  boolean isLive(long nowNanos) {
    return liveness.isLiveAt(group, nowNanos, /* mayWrite= */ kind != Kind.READ);
  }

  /** Returns whether one more request may start. It may exceed the size by any amount. */
  boolean hasRoom(long nowNanos) {
    if (!isLive(nowNanos)) {
      generationStartNanos = nowNanos;
      return probeUnits < PROBE_UNITS || nowNanos - nextProbeNanos >= 0;
    }
    long generationNanos = Math.clamp(2 * usualNanos, INTERVAL_NANOS / 2, IDLE_NANOS);
    long ended = (nowNanos - generationStartNanos) / generationNanos;
    if (ended > 0) {
      generation += ended;
      generationStartNanos = nowNanos;
      previousUnits = ended == 1 ? currentUnits : 0;
      currentUnits = 0;
    }
    return unitsInFlight() < size && nowNanos - pauseEndNanos >= 0;
  }

  Place add(int units, long nowNanos) {
    Place place = new Place(this, units, generation, !isLive(nowNanos));
    currentUnits += units;
    if (place.isProbe) {
      probeUnits += units;
      nextProbeNanos = nowNanos + units * INTERVAL_NANOS / PROBE_UNITS;
    }
    mostUsedUnits = Math.max(mostUsedUnits, unitsInFlight());
    return place;
  }

  /**
   * A request cannot be divided, so one that was larger than the window is followed by a pause.
   * That keeps the average in flight at the window's size. A crowd does not wait until it has made
   * small requests late, because it would take the window several intervals to shrink.
   *
   * @param bulkWindows how many bulk windows are in use
   */
  void pauseAfter(
      Place place, long startedNanos, long nowNanos, boolean hasSmallRequests, int bulkWindows) {
    boolean isCrowded = kind == Kind.BULK && hasSmallRequests && line.hasTurns();
    if ((yields || isCrowded) && place.units > size) {
      double excess = (isCrowded ? place.units : Math.min(place.units, kind.idleUnits)) / size;
      long unitNanos =
          Math.max(LEAST_DIVISOR, bulkWindows) * 1_000_000_000L / LEAST_UNITS_PER_SECOND;
      long maxNanos = Math.min(MAX_PAUSE_NANOS, place.units * unitNanos);
      long spreadNanos = Math.round((nowNanos - startedNanos) * excess);
      pauseEndNanos = startedNanos + Math.min(maxNanos, spreadNanos);
    }
  }

  void remove(Place place) {
    probeUnits -= place.isProbe ? place.units : 0;
    currentUnits -= place.generation == generation ? place.units : 0;
    previousUnits -= place.generation == generation - 1 ? place.units : 0;
  }

  /** Learns from a request to so many groups, and returns twice what it takes without a queue. */
  long updateUnloadedNanos(long latencyNanos, int groupCount, long wanRttNanos) {
    // Several groups need a commit of two phases.
    int rounds = Math.min(2, groupCount);
    baseNanos[rounds - 1] = Math.min(baseNanos[rounds - 1], latencyNanos);
    return 2 * Math.max(baseNanos[rounds - 1], rounds * wanRttNanos);
  }

  void recordLatency(long latencyNanos, long unloadedNanos) {
    targetNanos = unloadedNanos + kind.targetDelayNanos;
    load.add(latencyNanos, targetNanos);
  }

  /**
   * Ends an interval, unless its requests have had no time to be answered.
   *
   * @param otherLoad the load of the requests to which this window yields, or 0
   */
  void adjust(double otherLoad, long nowNanos) {
    long elapsedNanos = nowNanos - intervalStartNanos;
    if (elapsedNanos < usualNanos && otherLoad <= 1) {
      return;
    }
    boolean isStale = elapsedNanos >= IDLE_NANOS && unitsInFlight() == 0;
    boolean isUnknown = load.isEmpty() && unitsInFlight() > 0;
    double worstLoad = Math.max(isUnknown ? 1 : load.mean(), otherLoad);
    size = isStale ? kind.idleUnits : WindowSize.next(kind, size, mostUsedUnits, worstLoad);
    yields = (yields || otherLoad > 1) && size < kind.idleUnits;
    if (isStale) {
      usualNanos = 0;
    } else if (!load.isEmpty()) {
      usualNanos = Math.round(load.mean() * targetNanos);
      // The base rises slowly, because a leader may move away, or a disk may slow down.
      Arrays.setAll(baseNanos, i -> Math.min(MAX_BASE_NANOS, baseNanos[i] * 513 / 512 + 1));
    }
    load.clear();
    mostUsedUnits = unitsInFlight();
    intervalStartNanos = nowNanos;
  }
}
