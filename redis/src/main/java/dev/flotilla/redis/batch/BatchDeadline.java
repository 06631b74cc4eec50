package dev.flotilla.redis.batch;

import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Tracks a {@link JobBatch}'s retry deadline and backoff, and what it spends time on. */
public final class BatchDeadline {
  /** The minimum timeout of a read, and of a sub-batch. */
  private static final long MIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The time for which a lock that does not end extends the deadline. At the deadline, commands
   * fail with TRYAGAIN, which few client libraries retry, so a batch must outlast the locks left by
   * a crashed balancer.
   */
  private static final long MAX_LOCK_NANOS = TimeUnit.SECONDS.toNanos(15);

  /**
   * The age at which a batch with a failed attempt counts as persistently failing. The commands of
   * disconnected clients are then cancelled, because those clients have probably timed out and
   * resent them. The age is below client libraries' timeouts of a second or more. It is not 0,
   * because a client such as netcat half-closes its connection right after sending, and should not
   * lose its commands to a redirect or a brief lock.
   */
  public static final long PERSISTENT_FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long MIN_BACKOFF_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  public final PhaseTimer timer;

  private final KvService router;

  private long deadlineNanos;
  private long spentNanos;

  /** When the batch began to need answers: at its start, or after its first computations. */
  private long waitingSinceNanos;

  private boolean computeTimeExcluded;
  private int backoffs;

  // The threads that send and retry the batch's requests also access the following four fields.
  private volatile long startNanos;
  private volatile long lastContentionNanos;
  private volatile long lastLoadNanos;
  private volatile boolean hasFailed;

  public BatchDeadline(KvService router, long nowNanos) {
    this(router, nowNanos, new PhaseTimer(LatencyPhase.QUEUED, nowNanos));
  }

  private BatchDeadline(KvService router, long startNanos, PhaseTimer timer) {
    this.router = router;
    this.timer = timer;
    this.startNanos = startNanos;
    this.lastContentionNanos = startNanos;
    this.lastLoadNanos = startNanos;
    this.waitingSinceNanos = startNanos;
    this.deadlineNanos = startNanos + ClusterTimeouts.timeoutNanos(router);
  }

  /** Takes time from the deadline, which the batch has spent waiting for a silent group. */
  public void spend(long nanos) {
    spentNanos = nanos;
    deadlineNanos -= nanos;
    startNanos -= nanos;
    lastContentionNanos = startNanos;
    waitingSinceNanos = startNanos;
    hasFailed = nanos >= PERSISTENT_FAILURE_NANOS;
  }

  /** Returns the timeout of a commit. */
  public long commitTimeoutNanos() {
    long latencyNanos = ClusterTimeouts.latencyAllowanceNanos(router);
    return Math.max(
        MIN_TIMEOUT_NANOS + latencyNanos, ClusterTimeouts.timeoutNanos(router) - spentNanos);
  }

  private BatchDeadline copy() {
    BatchDeadline copy = new BatchDeadline(router, startNanos, timer.copy());
    copy.deadlineNanos = deadlineNanos;
    copy.lastContentionNanos = lastContentionNanos;
    copy.lastLoadNanos = lastLoadNanos;
    copy.waitingSinceNanos = waitingSinceNanos;
    copy.hasFailed = hasFailed;
    copy.spentNanos = spentNanos;
    return copy;
  }

  public BatchDeadline forSubBatch(long nowNanos) {
    BatchDeadline subBatch = copy();
    subBatch.deadlineNanos = nowNanos + remainingNanos(nowNanos);
    return subBatch;
  }

  /**
   * Returns the time until the deadline, but at least enough time for one more request, including
   * the network latency to distant nodes.
   */
  long remainingNanos(long nowNanos) {
    return Math.max(
        MIN_TIMEOUT_NANOS + ClusterTimeouts.latencyAllowanceNanos(router),
        deadlineNanos - nowNanos);
  }

  public void recordFailure() {
    hasFailed = true;
  }

  public void recordWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
    timer.onWait(phase, group, fromNanos, toNanos);
    if (phase == LatencyPhase.LOCK) {
      lastContentionNanos = toNanos;
    } else if (phase == LatencyPhase.QUEUED) {
      recordLoad(toNanos);
    }
  }

  /** Records that the batch had to give way to other work that is making progress. */
  public void recordLoad(long nowNanos) {
    lastContentionNanos = nowNanos;
    lastLoadNanos = nowNanos;
  }

  public boolean isFailingPersistently(long nowNanos) {
    return hasFailed && ageNanos(nowNanos) >= PERSISTENT_FAILURE_NANOS;
  }

  /**
   * Extends the deadline by the duration of a long computation, which was useful work rather than
   * waiting. Only the first call has an effect.
   */
  void excludeComputeTime(long nanos) {
    if (!computeTimeExcluded) {
      computeTimeExcluded = true;
      startNanos += nanos;
      lastLoadNanos += nanos;
      deadlineNanos += nanos;
    }
  }

  /** Records a run on a worker. Once an attempt has failed, such runs would prolong an outage. */
  void recordComputation(long nowNanos) {
    waitingSinceNanos = hasFailed ? waitingSinceNanos : nowNanos;
  }

  /**
   * Extends the deadline if a group that has failed a request was answering until recently. Work or
   * load has then used up the time, so the timeout counts from the group's last answer.
   */
  boolean extendIfAnswering(int group, long nowNanos) {
    long silentNanos = router.liveness().of(group).silentNanosSince(waitingSinceNanos);
    long timeoutNanos = ClusterTimeouts.timeoutNanos(router);
    if (silentNanos >= timeoutNanos / 2 || ageNanos(nowNanos) >= AdmissionQueue.MAX_WAIT_NANOS) {
      return false;
    }
    deadlineNanos = nowNanos - silentNanos + timeoutNanos;
    return true;
  }

  public long ageNanos(long nowNanos) {
    return nowNanos - startNanos;
  }

  boolean isExpired(long nowNanos) {
    return nowNanos - deadlineNanos >= 0;
  }

  /**
   * Extends the deadline if locks or load have used up the time, so that a subsequent failover or
   * slot migration still gets the usual timeout. Returns whether the deadline was extended.
   */
  boolean extend(long nowNanos) {
    long extendedNanos = lastContentionNanos + ClusterTimeouts.timeoutNanos(router);
    if (extendedNanos - nowNanos <= 0
        || nowNanos - lastLoadNanos >= MAX_LOCK_NANOS
        || ageNanos(nowNanos) >= AdmissionQueue.MAX_WAIT_NANOS) {
      return false;
    }
    deadlineNanos = extendedNanos;
    return true;
  }

  /** Returns the next delay of an exponential backoff with jitter. */
  long nextBackoffNanos(RetryCause cause, RandomGenerator random) {
    if (cause.maxBackoffNanos == 0) {
      return 0;
    }
    long limit = Backoff.doubled(MIN_BACKOFF_NANOS, cause.maxBackoffNanos, ++backoffs);
    return random.nextLong(limit / 2, limit);
  }
}
