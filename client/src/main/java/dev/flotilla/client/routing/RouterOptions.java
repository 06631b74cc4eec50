package dev.flotilla.client.routing;

import java.time.Duration;

/**
 * The limits of the router, which sends each request to its group's leader and retries it.
 *
 * @param defaultTimeout the default timeout, which is also the longest allowed
 * @param maxInFlightPerGroup the limit beyond which requests to a group are rejected immediately,
 *     so that a group without a leader does not exhaust the balancer
 * @param maxRetryTokens the capacity of the retry budget's token bucket, which bounds a burst of
 *     retries
 */
public record RouterOptions(
    Duration defaultTimeout, int maxInFlightPerGroup, int maxAttempts, int maxRetryTokens) {
  public static RouterOptions defaults() {
    return new RouterOptions(
        Duration.ofSeconds(5),
        /* maxInFlightPerGroup= */ 4_096,
        /* maxAttempts= */ 16,
        /* maxRetryTokens= */ 1_000);
  }

  public RouterOptions withDefaultTimeout(Duration timeout) {
    return new RouterOptions(timeout, maxInFlightPerGroup, maxAttempts, maxRetryTokens);
  }

  public RouterOptions withMaxInFlightPerGroup(int max) {
    return new RouterOptions(defaultTimeout, max, maxAttempts, maxRetryTokens);
  }

  public RouterOptions withRetries(int attempts, int tokens) {
    return new RouterOptions(defaultTimeout, maxInFlightPerGroup, attempts, tokens);
  }
}
