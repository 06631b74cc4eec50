package dev.flotilla.client.routing;

import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.proto.task.Tasks;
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

    /** Where work that repeats on this timer reports its failures. */
    default Tasks tasks() {
      return Tasks.STRICT;
    }
  }

  public interface Cancellable {
    /** Prevents the task from running, if it has not started. */
    void cancel();
  }

  /** For work that repeats on the timer; see {@link Tasks#named}. */
  public PeriodicTask task(String name) {
    return timer.tasks().named(name);
  }
}
