package dev.flotilla.client.routing;

import java.time.Duration;

/**
 * The router's limits.
 *
 * @param defaultTimeout the default timeout, which is also the longest allowed
 * @param maxInFlightPerGroup the limit beyond which requests to a group are rejected immediately,
 *     so that a group without a leader does not exhaust the balancer
 * @param retryReserve the capacity of the retry budget's token bucket, which bounds a burst of
 *     retries
 */
public record RouterOptions(
    Duration defaultTimeout, int maxInFlightPerGroup, int maxAttempts, int retryReserve) {
  public static RouterOptions defaults() {
    return new RouterOptions(Duration.ofSeconds(5), 4_096, 16, 1_000);
  }

  public RouterOptions withDefaultTimeout(Duration timeout) {
    return new RouterOptions(timeout, maxInFlightPerGroup, maxAttempts, retryReserve);
  }

  public RouterOptions withMaxInFlightPerGroup(int max) {
    return new RouterOptions(defaultTimeout, max, maxAttempts, retryReserve);
  }

  public RouterOptions withRetries(int attempts, int reserve) {
    return new RouterOptions(defaultTimeout, maxInFlightPerGroup, attempts, reserve);
  }
}
