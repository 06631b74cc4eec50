package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.net.Backoff;
import io.github.resilience4j.retry.Retry;
import io.github.resilience4j.retry.RetryConfig;
import java.util.random.RandomGenerator;

/**
 * Limits the retries of requests to a group by bounded exponential back-off with jitter, and a
 * budget.
 *
 * <p>The budget is a token bucket that limits the load which retries add to an unhealthy group.
 * Each new request earns a fraction of a token, each retry costs one, and a few tokens per second
 * allow a client with few requests to retry too.
 */
final class RetryBudget {
  static final long NONE_LEFT = -1;

  private static final double EARNED_PER_SECOND = 10;
  private static final double EARNED_PER_REQUEST = 0.2;
  private static final long FIRST_BACKOFF_MILLIS = 2;
  private static final long MAX_BACKOFF_MILLIS = 50;
  private static final long MIN_OVERLOAD_PAUSE_NANOS = 100_000_000L;
  private static final long OVERLOAD_PAUSE_NANOS = 500_000_000L;

  private final Retry retry;
  private final RandomGenerator random;
  private final RouterEnvironment.Ticker ticker;
  private final double maxTokens;

  // Guarded by this.
  private double tokens;
  private long lastNanos;

  RetryBudget(RouterOptions options, RouterEnvironment environment) {
    random = environment.random();
    RetryConfig config =
        RetryConfig.<RetryReason>custom()
            .maxAttempts(options.maxAttempts())
            .retryOnResult(reason -> true)
            .intervalFunction(attempt ->
                Backoff.jittered(FIRST_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS, attempt - 1, random))
            .build();
    retry = Retry.of("router", config);
    ticker = environment.ticker();
    maxTokens = options.maxRetryTokens();
    tokens = maxTokens;
    lastNanos = ticker.nanoTime();
  }

  /** Adds a fraction of a token. Call for each new request. */
  synchronized void deposit() {
    tokens = Math.min(maxTokens, tokens + EARNED_PER_REQUEST);
  }

  /** Takes a token for one retry, or returns false if none is left. */
  synchronized boolean spend() {
    long now = ticker.nanoTime();
    tokens = Math.min(maxTokens, tokens + (now - lastNanos) * 1e-9 * EARNED_PER_SECOND);
    lastNanos = now;
    if (tokens < 1) {
      return false;
    }
    tokens -= 1;
    return true;
  }

  /**
   * Returns the pause before a retry to an overloaded group that costs no token. The pause is long,
   * so that the limit on requests in flight bounds the rate of such retries, but a request with a
   * short timeout pauses less.
   */
  long overloadPauseNanos(long timeoutNanos) {
    long longNanos = random.nextLong(OVERLOAD_PAUSE_NANOS / 2, OVERLOAD_PAUSE_NANOS);
    return Math.clamp(timeoutNanos / 5, MIN_OVERLOAD_PAUSE_NANOS, longNanos);
  }

  /** Returns a counter of attempts, which yields the back-off in ms or {@link #NONE_LEFT}. */
  Retry.AsyncContext<RetryReason> begin() {
    return retry.asyncContext();
  }
}
