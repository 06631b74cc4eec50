package dev.flotilla.balancer.admission;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.memory.MemoryPlan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The limits that admission control applies to all operations.
 *
 * @param usesClusterValueLimit whether the cluster-wide limit on value sizes applies in addition to
 *     {@code maxValueBytes}
 * @param maxRedisValueBytes the limit of the Redis port, which can store a value in several records
 * @param memory the division of the memory
 * @param maxTimeout the maximum timeout of an operation, which is also the default
 */
public record AdmissionLimits(
    int maxKeyBytes,
    int maxValueBytes,
    boolean usesClusterValueLimit,
    int maxRedisValueBytes,
    MemoryPlan memory,
    Duration maxTimeout) {

  /** A single caller may use 1 / CALLER_SHARE of the limits on counts. */
  public static final int CALLER_SHARE = 4;

  /** So many small requests live outside the pool, and are accepted however full that is. */
  static final int UNMETERED_REQUESTS = 8_192;

  public AdmissionLimits {
    if (maxKeyBytes < 1 || maxValueBytes < 0) {
      throw new IllegalArgumentException("limits must be positive");
    }
    if (maxTimeout.isNegative() || maxTimeout.isZero()) {
      throw new IllegalArgumentException("the timeout must be positive: " + maxTimeout);
    }
  }

  /** Creates limits with a fixed maximum value size. */
  public AdmissionLimits(
      int maxKeyBytes, int maxValueBytes, MemoryPlan memory, Duration maxTimeout) {
    this(
        maxKeyBytes,
        maxValueBytes,
        /* usesClusterValueLimit= */ false,
        maxValueBytes,
        memory,
        maxTimeout);
  }

  /** Returns limits for this process's heap. A null {@code maxValueBytes} uses the cluster's. */
  public static AdmissionLimits of(
      int maxKeyBytes, @Nullable Integer maxValueBytes, Duration maxTimeout) {
    int redisBytes = maxValueBytes == null ? ValueLimits.MAX_REDIS_BYTES : maxValueBytes;
    return new AdmissionLimits(
        maxKeyBytes,
        Math.min(redisBytes, ValueLimits.MAX_BYTES),
        redisBytes > ValueLimits.MAX_BYTES,
        redisBytes,
        MemoryPlan.forHeap(Runtime.getRuntime().maxMemory()),
        maxTimeout);
  }

  /** Returns these limits for a balancer that runs in one heap with nodes. */
  public AdmissionLimits inSharedHeap() {
    return new AdmissionLimits(
        maxKeyBytes,
        maxValueBytes,
        usesClusterValueLimit,
        maxRedisValueBytes,
        new MemoryPlan(memory.heapBytes(), /* sharesHeap= */ true),
        maxTimeout);
  }
}
