package dev.flotilla.common.admission;

/**
 * Limits one kind of work in flight to one group, or to one set of groups. While the window is
 * full, its size follows the latency: it shrinks if requests take longer than a target, and grows
 * otherwise. The excess then waits in the balancer, where waiting costs nothing.
 *
 * <p>A request that waits for a lock or for another group must not keep others out. So only the
 * requests of the last two <i>generations</i> count, each of which lasts a few usual latencies. If
 * none of them is answered, they may be slow rather than stuck, so only a few more start as probes.
 * That also holds below the limit, because a request for a dead group costs retries once it starts.
 */
final class Window {
  /** The least size, which is enough for group commit. */
  static final int MIN_UNITS = 64;

  static final int FIRST_UNITS = 256;
  static final int MAX_UNITS = 16_384;
  static final long INTERVAL_NANOS = 100_000_000L;

  /** The {@link #group} of a window for several groups, or for requests without keys. */
  static final int NO_SINGLE_GROUP = -1;

  private static final int MAX_FEW_GROUPS = 6;
  private static final int PROBE_UNITS = 16;
  private static final long SMALL_TARGET_NANOS = 50_000_000L;
  private static final long BULK_TARGET_NANOS = 250_000_000L;
  private static final long MAX_GENERATION_NANOS = 1_000_000_000L;
  private static final long MAX_BASE_NANOS = 250_000_000L;

  final Demand.Kind kind;
  final int group;
  final WaitingLine line = new WaitingLine();

  /** When the next request may start while {@link BulkLimit} pauses bulk work. */
  long pauseEndNanos;

  private int limit;
  private boolean wasFull;

  private long generation;
  private long generationStartNanos;
  private boolean generationHasAnswer;
  private int currentUnits;
  private int previousUnits;
  private int probeUnits;

  /** The units in flight that have started since {@link #generationStartNanos}. */
  private int newestUnits;

  /** The least recent latency, which is due to disks and distance rather than to load. */
  private long baseNanos = MAX_BASE_NANOS;

  private long usualNanos;
  private long intervalStartNanos;
  private long latencySumNanos;
  private int latencies;

  Window(Demand first, long nowNanos) {
    this.kind = first.kind();
    // Short pipelines over several groups share commits, so each of their keys costs less.
    // Pipelines over many groups use a dozen windows, which must not admit too much together.
    int groups = first.groups().cardinality();
    boolean isLarge = kind == Demand.Kind.WRITE && groups > 1 && groups <= MAX_FEW_GROUPS;
    this.limit = isLarge ? 4 * FIRST_UNITS : FIRST_UNITS;
    this.group = groups == 1 ? first.groups().nextSetBit(0) : NO_SINGLE_GROUP;
    this.generationStartNanos = nowNanos;
    this.intervalStartNanos = nowNanos;
    this.pauseEndNanos = nowNanos;
  }

  int unitsInFlight() {
    return currentUnits + previousUnits;
  }

  /** Returns the mean latency of the last interval that had answers. */
  long usualNanos() {
    return usualNanos;
  }

  /** Returns the latency of a request that meets no queue, with a margin. */
  long unloadedNanos(long wanRttNanos) {
    return 2 * Math.max(baseNanos, wanRttNanos);
  }

  /** Returns whether one more request may start. It may exceed the limit by any amount. */
  boolean hasRoom(long nowNanos, int otherLimit) {
    long generationNanos = Math.clamp(2 * usualNanos, INTERVAL_NANOS, MAX_GENERATION_NANOS);
    if (nowNanos - generationStartNanos >= generationNanos) {
      endGeneration();
      generationStartNanos = nowNanos;
      newestUnits = 0;
    }
    wasFull |= unitsInFlight() >= limit;
    boolean hasProbedEnough = probeUnits > 0 && newestUnits >= PROBE_UNITS;
    return unitsInFlight() < Math.min(limit, otherLimit) + probeUnits
        && (generationHasAnswer || !hasProbedEnough);
  }

  private void endGeneration() {
    if (!generationHasAnswer && unitsInFlight() > 0) {
      probeUnits += PROBE_UNITS;
      return;
    }
    generation++;
    generationHasAnswer = false;
    probeUnits = 0;
    previousUnits = currentUnits;
    currentUnits = 0;
  }

  void add(Ticket ticket, long nowNanos) {
    ticket.window = this;
    ticket.generation = generation;
    ticket.startedNanos = nowNanos;
    currentUnits += ticket.demand.units();
    newestUnits += newestUnitsOf(ticket);
  }

  private int newestUnitsOf(Ticket ticket) {
    return ticket.startedNanos - generationStartNanos >= 0 ? ticket.demand.units() : 0;
  }

  void remove(Ticket ticket) {
    ticket.window = null;
    newestUnits -= newestUnitsOf(ticket);
    currentUnits -= ticket.generation == generation ? ticket.demand.units() : 0;
    previousUnits -= ticket.generation == generation - 1 ? ticket.demand.units() : 0;
  }

  void recordLatency(long latencyNanos, long wanRttNanos, long nowNanos) {
    long targetNanos =
        (kind == Demand.Kind.BULK ? BULK_TARGET_NANOS : SMALL_TARGET_NANOS)
            + unloadedNanos(wanRttNanos);
    generationHasAnswer = true;
    baseNanos = Math.min(baseNanos, latencyNanos);
    // The cap keeps a few stuck requests from deciding the mean.
    latencySumNanos += Math.min(latencyNanos, 8 * targetNanos);
    latencies++;
    if (nowNanos - intervalStartNanos < Math.max(INTERVAL_NANOS, usualNanos)) {
      return;
    }
    usualNanos = latencySumNanos / latencies;
    if (wasFull) {
      double factor = Math.clamp(targetNanos / (usualNanos + 1.0), 0.5, 1.5);
      limit = Math.clamp(Math.round(limit * factor), MIN_UNITS, MAX_UNITS);
    }
    // The base rises slowly, because a leader may move away, or a disk may slow down.
    baseNanos = Math.min(MAX_BASE_NANOS, baseNanos + baseNanos / 512 + 1);
    wasFull = false;
    intervalStartNanos = nowNanos;
    latencySumNanos = 0;
    latencies = 0;
  }
}
