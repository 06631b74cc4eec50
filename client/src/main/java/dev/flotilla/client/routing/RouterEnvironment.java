package dev.flotilla.client.routing;

import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import java.util.random.RandomGenerator;

/**
 * The router's clock, timer and source of randomness, which a simulation can replace.
 *
 * @param random generates client ids and jitter; must be unpredictable, and thread-safe if several
 *     threads call the router
 */
public record RouterEnvironment(Ticker ticker, Timer timer, RandomGenerator random) {

  public interface Ticker {
    /** Returns monotonic time from an arbitrary origin. */
    long nanoTime();
  }

  public interface Timer {
    /** Runs {@code task} once after the delay, unless cancelled before. */
    Cancellable after(long delayNanos, Runnable task);

    /** Runs {@code task} as soon as possible, but not within this call. */
    default void runSoon(Runnable task) {
      after(0, task);
    }

    /**
     * Returns the registry to which periodic tasks on this timer report their failures. The default
     * registry rethrows unchecked exceptions, so that tests notice them.
     */
    default Tasks tasks() {
      return Tasks.STRICT;
    }
  }

  public interface Cancellable {
    /** Prevents the task from running, if it has not started. */
    void cancel();
  }

  /** See {@link Tasks#named}. */
  public PeriodicTask task(String name) {
    return timer.tasks().named(name);
  }
}
