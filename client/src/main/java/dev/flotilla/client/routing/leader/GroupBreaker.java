package dev.flotilla.client.routing.leader;

import dev.flotilla.client.routing.RouterEnvironment;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The circuit breaker of one group. It counts whole requests, not attempts, because a failover
 * takes a few attempts and is no reason to refuse requests. A failure is a request without an
 * answer for {@code TIMEOUT}. Redirects, wrong-shard errors and overload come from a live group and
 * count as neither success nor failure.
 *
 * <p>After {@code OPEN_TIME} an open breaker lets a few probes through, then one more per {@code
 * OPEN_TIME}; the first answer closes it. The first probes alone are not enough: they may wait
 * until their deadline for a node that is gone, while the group has already recovered.
 */
public final class GroupBreaker {
  static final int WINDOW = 64;

  static final Duration TIMEOUT = Duration.ofSeconds(1);
  static final Duration OPEN_TIME = Duration.ofMillis(100);

  /** How long a refusal stands for later requests, some of which must get through as probes. */
  private static final long REFUSAL_NANOS = OPEN_TIME.toNanos() / 10;

  private static final int PROBES = 4;
  private static final int MIN_CALLS = 8;

  private final CircuitBreaker breaker;
  private final RouterEnvironment.Ticker ticker;

  private final AtomicInteger successesInARow = new AtomicInteger();

  /** Time of the newest probe. */
  private final AtomicLong lastProbeNanos = new AtomicLong();

  private volatile long lastRefusalNanos;

  public GroupBreaker(String group, RouterEnvironment.Ticker ticker) {
    this.ticker = ticker;
    InstantSource time = () -> Instant.ofEpochSecond(0, ticker.nanoTime());
    CircuitBreakerConfig config =
        CircuitBreakerConfig.custom()
            .slidingWindow(WINDOW, MIN_CALLS, CircuitBreakerConfig.SlidingWindowType.COUNT_BASED)
            .failureRateThreshold(50)
            .permittedNumberOfCallsInHalfOpenState(PROBES)
            .maxWaitDurationInHalfOpenState(Duration.ZERO)
            .waitDurationInOpenState(OPEN_TIME)
            .clock(time.withZone(ZoneOffset.UTC))
            .currentTimestampFunction(clock -> ticker.nanoTime(), TimeUnit.NANOSECONDS)
            .build();
    breaker = CircuitBreaker.of(group, config);
  }

  /**
   * Returns whether a request may be sent. If so, call exactly one of {@link #succeeded}, {@link
   * #failed} and {@link #inconclusive} afterwards.
   */
  public boolean tryAcquire() {
    if (breaker.tryAcquirePermission()) {
      if (breaker.getState() == CircuitBreaker.State.HALF_OPEN) {
        lastProbeNanos.set(ticker.nanoTime());
      }
      return true;
    }
    if (breaker.getState() == CircuitBreaker.State.HALF_OPEN && tryAcquireExtraProbe()) {
      return true;
    }
    lastRefusalNanos = ticker.nanoTime();
    return false;
  }

  /** Returns whether a request was refused just now, so that another is not worth building. */
  public boolean isRefusing() {
    return breaker.getState() != CircuitBreaker.State.CLOSED
        && ticker.nanoTime() - lastRefusalNanos < REFUSAL_NANOS;
  }

  private boolean tryAcquireExtraProbe() {
    long now = ticker.nanoTime();
    long last = lastProbeNanos.get();
    if (now - last < OPEN_TIME.toNanos() || !lastProbeNanos.compareAndSet(last, now)) {
      return false;
    }
    // In the half-open state a released permission can be acquired again.
    breaker.releasePermission();
    return breaker.tryAcquirePermission();
  }

  public void succeeded(long durationNanos) {
    if (successesInARow.get() >= WINDOW && breaker.getState() == CircuitBreaker.State.CLOSED) {
      // The window holds only successes already, so another one would change nothing.
      breaker.releasePermission();
      return;
    }
    successesInARow.incrementAndGet();
    breaker.onSuccess(durationNanos, TimeUnit.NANOSECONDS);
    if (breaker.getState() == CircuitBreaker.State.HALF_OPEN) {
      // One answer is enough: waiting for more would refuse requests that the leader can serve.
      breaker.transitionToClosedState();
      successesInARow.set(0);
    }
  }

  /** Records a request without a response, which is a failure only after {@code TIMEOUT}. */
  public void failed(long durationNanos) {
    if (durationNanos >= TIMEOUT.toNanos()) {
      successesInARow.set(0);
      breaker.onError(durationNanos, TimeUnit.NANOSECONDS, new NoAnswer());
    } else {
      breaker.releasePermission();
    }
  }

  /** Records a result that says nothing about the group's health. */
  public void inconclusive() {
    breaker.releasePermission();
  }

  public CircuitBreaker breaker() {
    return breaker;
  }

  /** Resilience4j requires an exception; this one has no stack trace. */
  private static final class NoAnswer extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private NoAnswer() {
      super("no answer", null, false, false);
    }
  }
}
