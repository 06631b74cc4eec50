package dev.flotilla.common.task;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Schedules all {@linkplain BackgroundKind background work} of a node. Thread-safe.
 *
 * <p>The <i>share</i> is the fraction of the time that each kind of work may use. It follows
 * additive increase and multiplicative decrease: it halves after an interval in which clients
 * waited too long, and otherwise rises a little. The signal is the clients' queueing delay and not
 * their request rate, because slowed clients send less, which would give the background more time.
 *
 * <p><i>Debt</i> is a number from 0 to 1 that says how urgent a kind's backlog has become. It
 * raises that kind's least share, so that its work ends under any load.
 */
public final class NodeBudget {
  public static final int DEFAULT_PERCENT = 10;

  /** The queueing delay above which a request counts as late. */
  static final long TARGET_DELAY_NANOS = 5_000_000L;

  static final long INTERVAL_NANOS = 100_000_000L;

  /** The longest wait of a step. It is well below the timeouts of those who send steps. */
  static final long MAX_WAIT_NANOS = 1_000_000_000L;

  private static final double INCREASE_PER_INTERVAL = 0.02;

  /** The share halves if one in this many requests was late. */
  private static final int REQUESTS_PER_LATE_ONE = 20;

  /** A single late request may be one of the cluster's own, which come about once a second. */
  private static final int MIN_LATE_REQUESTS = 2;

  /** The share of a kind whose debt is 1. */
  private static final double FULL_DEBT_SHARE = 0.5;

  /** A longer step was stalled, as by garbage collection, and says nothing about the next one. */
  private static final long MAX_STEP_NANOS = 100_000_000L;

  /**
   * The assumed throughput that converts sent bytes to time. Most of their cost cannot be measured,
   * because it arises asynchronously and at the receiver.
   */
  private static final double SENT_BYTES_PER_SECOND = 128 << 20;

  /** A kind that was held back for so long has a debt of 1. */
  private static final long FULL_DEBT_NANOS = 600_000_000_000L;

  /** Limits the steps of other leaders that one reservation pays for, so that no leader starves. */
  private static final int MAX_FOLLOWED_STEPS = 4;

  /** A follower's step takes a core, but none of its group's clients are queued behind it. */
  private static final double FOLLOWED_STEP_WEIGHT = 0.5;

  /** The assumed cost of a step whose classes the JVM has yet to load and compile. */
  private static final long COLD_STEP_NANOS = 40_000_000L;

  private static final class Work {
    long nextStepNanos;
    long averageStepNanos;
    long waitedNanos;
    long startedNanos;
    double debt;
    boolean isCold;

    /** The steps of other leaders that the node has applied since its last reservation. */
    int followedSteps;

    /** The time for which steps were held back, less the time in which none was waiting. */
    long backlogNanos;

    /** The time at which the step that was reserved last may begin. */
    long heldUntilNanos;
  }

  private final LongSupplier nanoTime;
  private final Map<BackgroundKind, Work> works = new EnumMap<>(BackgroundKind.class);
  private double floor = DEFAULT_PERCENT / 100.0;
  private double share = 1;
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
      work.nextStepNanos = nanoTime.getAsLong();
      work.startedNanos = work.nextStepNanos;
      work.heldUntilNanos = work.nextStepNanos;
      works.put(kind, work);
    }
  }

  /** Sets the least share. A value of 100 disables pacing. */
  public synchronized void setFloorPercent(int percent) {
    floor = Math.clamp(percent, 1, 100) / 100.0;
  }

  /**
   * Makes the first cleanup wait as if a slow step had just run. The entry that causes the cleanup
   * is the first to execute its code, and clients must recover from that before more steps follow.
   */
  public synchronized void expectColdCode() {
    work(BackgroundKind.CLEANUP).isCold = true;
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
    long ended = 1 + (now - intervalEndNanos) / INTERVAL_NANOS;
    intervalEndNanos += ended * INTERVAL_NANOS;
    hasClients = ended == 1 && requests >= MIN_LATE_REQUESTS;
    boolean wereLate =
        lateRequests >= MIN_LATE_REQUESTS && lateRequests * REQUESTS_PER_LATE_ONE >= requests;
    if (wereLate || longestDelayNanos > INTERVAL_NANOS) {
      // A request reports its delay only at the end, so it also counts for the intervals before.
      share = Math.max(floor, Math.scalb(share, (int) (-1 - longestDelayNanos / INTERVAL_NANOS)));
      ended--;
    }
    share = Math.min(1, share + ended * INCREASE_PER_INTERVAL);
    requests = 0;
    lateRequests = 0;
    longestDelayNanos = 0;
  }

  /** Records how long a step has occupied its state machine. */
  public synchronized void recordStep(BackgroundKind kind, long nanos) {
    Work work = work(kind);
    long cost = Math.min(nanos, MAX_STEP_NANOS);
    work.averageStepNanos =
        work.averageStepNanos == 0 ? cost : (3 * work.averageStepNanos + cost) / 4;
  }

  /** Records a step that the node has applied as a follower. It delays the node's own steps. */
  public synchronized void recordFollowedStep(BackgroundKind kind) {
    Work work = work(kind);
    work.followedSteps = Math.min(MAX_FOLLOWED_STEPS, work.followedSteps + 1);
  }

  /**
   * Reserves the time for a step of the usual cost, and returns the nanoseconds until it may begin.
   * Steps begin in the order of their reservations, so the groups of a node take turns.
   *
   * @param votersShare the least share among the other nodes that will apply the step
   * @param debt what the caller knows of the urgency. Being held back for long adds debt too
   */
  public synchronized long reserveStep(BackgroundKind kind, double votersShare, double debt) {
    Work work = work(kind);
    long idleNanos = Math.max(0, nanoTime.getAsLong() - work.nextStepNanos);
    long backlogNanos = idleNanos < MAX_WAIT_NANOS ? Math.max(0, work.backlogNanos - idleNanos) : 0;
    work.debt = Math.max(debt, (double) backlogNanos / FULL_DEBT_NANOS);
    double least = Math.max(kind.leastShareAbove(floor), work.debt * FULL_DEBT_SHARE);
    long cost = Math.max(kind.leastStepNanos, work.averageStepNanos);
    // Urgent work does not give way to other leaders' steps.
    cost +=
        Math.round(cost * FOLLOWED_STEP_WEIGHT * work.followedSteps * Math.max(0, 1 - work.debt));
    work.followedSteps = 0;
    work.startedNanos = idleNanos < MAX_WAIT_NANOS ? work.startedNanos : nanoTime.getAsLong();
    double allowed = Math.min(Math.min(share(), votersShare), slowStartShare(kind));
    if (kind == BackgroundKind.CLEANUP) {
      allowed *= allowed; // nobody waits for cleanup, so it yields sooner than the other kinds
    }
    if (work.isCold) {
      work.isCold = false;
      cost = COLD_STEP_NANOS;
      reserve(work, cost, Math.max(least, allowed));
    }
    long waitNanos = reserve(work, cost, Math.max(least, allowed));
    // The waits of several groups overlap, and that time counts once.
    long overlapNanos = Math.clamp(work.heldUntilNanos - nanoTime.getAsLong(), 0, waitNanos);
    work.heldUntilNanos = nanoTime.getAsLong() + waitNanos;
    work.backlogNanos = Math.min(FULL_DEBT_NANOS, backlogNanos + waitNanos - overlapNanos);
    return waitNanos;
  }

  /**
   * Returns the maximum share of new background work while clients are active. It rises gradually,
   * as in TCP's slow start, because the work's effect on client latency is not known yet. A kind
   * with a least share is exempt, because a client waits for its result. So are moves, which start
   * small by themselves, and would start over whenever this node leads the next move's source.
   */
  private double slowStartShare(BackgroundKind kind) {
    long intervals = (nanoTime.getAsLong() - work(kind).startedNanos) / INTERVAL_NANOS;
    return hasClients && kind.leastShare == 0 && kind != BackgroundKind.MOVE
        ? intervals * INCREASE_PER_INTERVAL
        : 1;
  }

  /** Charges a step of a file copy, and returns how many nanoseconds the next should wait. */
  public synchronized long spend(long workNanos, long sentBytes) {
    long cost = workNanos + Math.round(sentBytes * 1e9 / SENT_BYTES_PER_SECOND);
    return reserve(work(BackgroundKind.FILE_COPY), cost, share());
  }

  /** Returns how long to wait after sending bytes to a node that has this share. */
  public static long receiverWaitNanos(long sentBytes, double share) {
    return share < 1 ? Math.round(sentBytes * 1e9 / SENT_BYTES_PER_SECOND / share) : 0;
  }

  private long reserve(Work work, long costNanos, double allowedShare) {
    long now = nanoTime.getAsLong();
    // Idle time earns no credit. A full share has no limit, because groups run in parallel.
    long waitNanos = allowedShare < 1 ? Math.clamp(work.nextStepNanos - now, 0, MAX_WAIT_NANOS) : 0;
    work.nextStepNanos = now + waitNanos + Math.round(costNanos / allowedShare);
    work.waitedNanos += waitNanos;
    return waitNanos;
  }

  /** Returns the total time for which the steps of a kind were held back. */
  public synchronized long waitedNanos(BackgroundKind kind) {
    return work(kind).waitedNanos;
  }

  /** Returns the debt at the kind's last step, or 0 if its work has ended. */
  public synchronized double debt(BackgroundKind kind) {
    Work work = work(kind);
    return nanoTime.getAsLong() - work.nextStepNanos < MAX_WAIT_NANOS ? work.debt : 0;
  }

  private Work work(BackgroundKind kind) {
    return Objects.requireNonNull(works.get(kind));
  }
}
