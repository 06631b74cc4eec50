package dev.flotilla.client.routing;

import java.util.random.RandomGenerator;

/**
 * Time, timers and randomness of the router.
 *
 * @param random for client ids and jitter; must be unpredictable, and thread-safe if several
 *     threads call the router
 */
public record RouterEnvironment(Ticker ticker, Timer timer, RandomGenerator random) {

  public interface Ticker {
    /** Monotonic, from an arbitrary origin. */
    long nanoTime();
  }

  public interface Timer {
    /** Runs {@code task} once after the delay, unless cancelled before. */
    Cancellable after(long delayNanos, Runnable task);
  }

  public interface Cancellable {
    /** Prevents the task from running, if it has not started. */
    void cancel();
  }
}
