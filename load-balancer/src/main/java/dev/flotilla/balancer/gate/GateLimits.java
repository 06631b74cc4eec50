package dev.flotilla.balancer.gate;

import dev.flotilla.proto.operation.ValueLimits;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Limits of all operations.
 *
 * @param followsCluster whether values must also keep to the limit that the cluster has recorded
 * @param maxOperations operations in flight
 * @param maxMemoryBytes memory for large requests and responses
 * @param maxTimeout the longest timeout of an operation, and the default
 */
public record GateLimits(
    int maxKeyBytes,
    int maxValueBytes,
    boolean followsCluster,
    int maxOperations,
    long maxMemoryBytes,
    Duration maxTimeout) {

  /** One caller may use 1 / CALLER_SHARE of the operation and memory limits. */
  public static final int CALLER_SHARE = 4;

  private static final int DEFAULT_OPERATIONS = 8_192;

  /**
   * The budget is 1 / HEAP_SHARE of the heap. The rest is for copies, small requests and caches.
   */
  private static final int HEAP_SHARE = 4;

  public GateLimits {
    if (maxKeyBytes < 1 || maxValueBytes < 0 || maxOperations < 1 || maxMemoryBytes < 1) {
      throw new IllegalArgumentException("limits must be positive");
    }
    if (maxTimeout.isNegative() || maxTimeout.isZero()) {
      throw new IllegalArgumentException("the timeout must be positive: " + maxTimeout);
    }
  }

  /** With a fixed limit of values. */
  public GateLimits(
      int maxKeyBytes,
      int maxValueBytes,
      int maxOperations,
      long maxMemoryBytes,
      Duration maxTimeout) {
    this(maxKeyBytes, maxValueBytes, false, maxOperations, maxMemoryBytes, maxTimeout);
  }

  /**
   * Limits that fit this process's heap.
   *
   * @param maxValueBytes null = the cluster's limit
   */
  public static GateLimits of(
      int maxKeyBytes, @Nullable Integer maxValueBytes, Duration maxTimeout) {
    return new GateLimits(
        maxKeyBytes,
        maxValueBytes == null ? ValueLimits.MAX_BYTES : maxValueBytes,
        maxValueBytes == null,
        DEFAULT_OPERATIONS,
        Runtime.getRuntime().maxMemory() / HEAP_SHARE,
        maxTimeout);
  }

  /** The heap that these limits are meant for. */
  public long heapBytes() {
    return HEAP_SHARE * maxMemoryBytes;
  }
}
