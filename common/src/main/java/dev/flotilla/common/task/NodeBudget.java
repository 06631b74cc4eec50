package dev.flotilla.common.task;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Schedules all {@linkplain BackgroundKind background work} of a node. Thread-safe.
 *
 * <p>The <i>share</i> is the fraction of the time that each kind of work may use. It follows
 * additive increase and multiplicative decrease: it falls to a quarter after an interval in which
 * clients waited too long, and otherwise rises a little. An interval without any request doubles
 * it. The signal is the clients' queueing delay and not their request rate, because slowed clients
 * send less, which would give the background more time. Work that begins beside clients rises from
 * zero at the same rate, because its effect on them is not known yet.
 *
 * <p>No kind gets less than its floor, so that its work ends under any load. <i>Debt</i> is a
 * number from 0 to 1 that says how urgent a kind's backlog has become, and raises that floor.
 */
public final class NodeBudget {
  public static final int DEFAULT_PERCENT = 10;

  /** The queueing delay above which a request counts as late. */
  static final long TARGET_DELAY_NANOS = 5_000_000L;

  static final long INTERVAL_NANOS = 100_000_000L;

  /** The longest wait of a step. It is well below the timeouts of those who send steps. */
  static final long MAX_WAIT_NANOS = 1_000_000_000L;

  private static final double INCREASE_PER_INTERVAL = 0.01;

  /** The share falls if one in this many requests was late. */
  private static final int REQUESTS_PER_LATE_ONE = 20;

  /** A single late request may be one of the cluster's own, which come about once a second. */
  private static final int MIN_LATE_REQUESTS = 2;

  /** The share of a kind whose debt is 1. */
  private static final double FULL_DEBT_SHARE = 0.5;

  /**
   * The assumed throughput that converts sent bytes to time. Most of their cost cannot be measured,
   * because it arises asynchronously and at the receiver.
   */
  private static final double SENT_BYTES_PER_SECOND = 128 << 20;

  /** A kind that was held back for so long has a debt of 1. */
  private static final long FULL_DEBT_NANOS = 600_000_000_000L;

  private static final class Work {
    long averageStepNanos;
    long waitedNanos;
    long startedNanos;
    double debt;

    /** Whether the node has applied another leader's step since its last reservation. */
    boolean hasFollowed;

    /** The time for which steps were held back, less the time in which none was waiting. */
    long backlogNanos;

    /** The time at which the step that was reserved last may begin. */
    long lastStepNanos;
  }

  private final LongSupplier nanoTime;
  private final Map<BackgroundKind, Work> works = new EnumMap<>(BackgroundKind.class);
  private double floor = DEFAULT_PERCENT / 100.0;
  private double share = 1;
  private volatile double leastOfPeers = 1;
  private long intervalEndNanos;
  private boolean hasClients;
  private int requests;
  private int lateRequests;
  private long longestDelayNanos;

  public NodeBudget(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.intervalEndNanos = nanoTime.getAsLong() + INTERVAL_NANOS;
    for (BackgroundKind kind : BackgroundKind.values()) {
      Work work = new Work();
      work.lastStepNanos = nanoTime.getAsLong() - MAX_WAIT_NANOS;
      works.put(kind, work);
    }
  }

  /** Sets the least share. A value of 100 disables pacing. */
  public synchronized void setFloorPercent(int percent) {
    floor = Math.clamp(percent, 1, 100) / 100.0;
  }

  /** Records how long a client's request has waited in the node's queues. */
  public synchronized void recordClientDelay(long nanos) {
    endIntervals(nanoTime.getAsLong());
    requests++;
    lateRequests += nanos > TARGET_DELAY_NANOS ? 1 : 0;
    longestDelayNanos = Math.max(longestDelayNanos, nanos);
  }

  /** Returns the share of the time that background work may currently use. */
  public synchronized double share() {
    endIntervals(nanoTime.getAsLong());
    return Math.max(floor, share);
  }

  /** Records the least share that the other nodes have reported. */
  public void recordPeersShare(double least) {
    leastOfPeers = least;
  }

  /** Returns the share for work on the node's disk, whose fsyncs all of its groups wait for. */
  public double diskShare() {
    return Math.min(share(), leastOfPeers);
  }

  /** Returns the share as nodes report it to each other: in percent, and 0 if it sets no limit. */
  public int reportedPercent() {
    return (int) Math.round(100 * share()) % 100;
  }

  /** Returns the share that a {@link #reportedPercent} stands for. */
  public static double shareOf(int reportedPercent) {
    return reportedPercent <= 0 ? 1 : reportedPercent / 100.0;
  }

  private void endIntervals(long now) {
    if (now - intervalEndNanos < 0) {
      return;
    }
    long emptyIntervals = (now - intervalEndNanos) / INTERVAL_NANOS;
    intervalEndNanos += (1 + emptyIntervals) * INTERVAL_NANOS;
    hasClients = emptyIntervals == 0 && requests >= MIN_LATE_REQUESTS;
    boolean wereLate =
        lateRequests >= MIN_LATE_REQUESTS && lateRequests * REQUESTS_PER_LATE_ONE >= requests;
    if (wereLate || longestDelayNanos > INTERVAL_NANOS) {
      // A request reports its delay only at the end, so it also counts for the intervals before.
      share =
          Math.max(
              INCREASE_PER_INTERVAL,
              Math.scalb(share, (int) (-2 - longestDelayNanos / INTERVAL_NANOS)));
    } else {
      share += INCREASE_PER_INTERVAL;
    }
    int doublings = (int) Math.min(emptyIntervals + (requests == 0 ? 1 : 0), Integer.MAX_VALUE);
    share = Math.min(1, Math.scalb(share, doublings));
    requests = 0;
    lateRequests = 0;
    longestDelayNanos = 0;
  }

  /** Records how long a step has run, and how many bytes it has produced for another process. */
  public synchronized void recordStep(BackgroundKind kind, long nanos, long sentBytes) {
    Work work = work(kind);
    // A longer step was stalled, as by garbage collection, and says nothing about the next one.
    long cost =
        Math.min(nanos, INTERVAL_NANOS) + Math.round(sentBytes * 1e9 / SENT_BYTES_PER_SECOND);
    work.averageStepNanos =
        work.averageStepNanos == 0 ? cost : (3 * work.averageStepNanos + cost) / 4;
  }

  /** Records a step that the node has applied for another leader. */
  public synchronized void recordFollowedStep(BackgroundKind kind) {
    work(kind).hasFollowed = true;
  }

  /**
   * Reserves the time for a step, and returns the nanoseconds until it may begin. Steps begin in
   * the order of their reservations, so the groups of a node take turns.
   *
   * @param peersShare the least share among the other nodes on which the step causes work
   * @param isUrgent whether the kind has its full debt, however young its backlog is
   */
  public synchronized long reserveStep(BackgroundKind kind, double peersShare, boolean isUrgent) {
    Work work = work(kind);
    long now = nanoTime.getAsLong();
    if (hasEnded(work)) {
      work.startedNanos = now;
      work.backlogNanos = 0;
    }
    work.debt = isUrgent ? 1 : (double) work.backlogNanos / FULL_DEBT_NANOS;
    double adaptive = Math.min(share(), peersShare);
    if (hasClients) {
      adaptive =
          Math.min(adaptive, INCREASE_PER_INTERVAL * (now - work.startedNanos) / INTERVAL_NANOS);
    }
    if (work.hasFollowed && adaptive < 1) {
      adaptive /= 2; // the other half is for the other leaders' steps
    }
    work.hasFollowed = false;
    double least = Math.max(Math.max(floor, kind.floor), work.debt * FULL_DEBT_SHARE);
    double allowed = Math.max(adaptive, least);
    long cost = Math.max(kind.leastStepNanos, work.averageStepNanos);
    // A full share has no limit, because groups run in parallel.
    long dueNanos =
        allowed < 1 ? work.lastStepNanos + Math.round(cost / allowed) : work.lastStepNanos;
    // Idle time earns no credit.
    long waitNanos = Math.clamp(dueNanos - now, 0, MAX_WAIT_NANOS);
    // The waits of several groups overlap, and that time counts once.
    long overlapNanos = Math.max(0, work.lastStepNanos - now);
    long heldNanos = Math.min(dueNanos - now, MAX_WAIT_NANOS) - overlapNanos;
    work.backlogNanos = Math.clamp(work.backlogNanos + heldNanos, 0, FULL_DEBT_NANOS);
    work.lastStepNanos = now + waitNanos;
    work.waitedNanos += waitNanos;
    return waitNanos;
  }

  /** Records a step of a file copy, and returns how many nanoseconds the next should wait. */
  public synchronized long spend(long nanos, long sentBytes, double receiversShare) {
    recordStep(BackgroundKind.FILE_COPY, nanos, sentBytes);
    return reserveStep(BackgroundKind.FILE_COPY, receiversShare, /* isUrgent= */ false);
  }

  private boolean hasEnded(Work work) {
    return nanoTime.getAsLong() - work.lastStepNanos >= MAX_WAIT_NANOS;
  }

  /** Returns the total time for which the steps of a kind were held back. */
  public synchronized long waitedNanos(BackgroundKind kind) {
    return work(kind).waitedNanos;
  }

  /** Returns the debt at the kind's last step, or 0 if its work has ended. */
  public synchronized double debt(BackgroundKind kind) {
    Work work = work(kind);
    return hasEnded(work) ? 0 : work.debt;
  }

  private Work work(BackgroundKind kind) {
    return Objects.requireNonNull(works.get(kind));
  }
}
