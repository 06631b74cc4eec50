package dev.flotilla.launcher.cluster;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Polls a condition for a limited time. */
public final class Poller {
  public static final Poller SYSTEM = new Poller(System::nanoTime, Thread::sleep);

  private final LongSupplier nanoTime;
  private final Sleeper sleeper;

  /** {@link Thread#sleep(long)}, or a test's replacement. */
  @FunctionalInterface
  public interface Sleeper {
    void sleep(long millis) throws InterruptedException;
  }

  public Poller(LongSupplier nanoTime, Sleeper sleeper) {
    this.nanoTime = nanoTime;
    this.sleeper = sleeper;
  }

  /**
   * @param everyMillis the pause between two polls
   * @return whether the condition became true in time
   */
  public boolean until(BooleanSupplier done, Duration atMost, long everyMillis)
      throws InterruptedException {
    return poll(done::getAsBoolean, Boolean::booleanValue, atMost, everyMillis);
  }

  /** Returns the first accepted value, or the last value on timeout. */
  public <T> T poll(Supplier<T> read, Predicate<T> accept, Duration atMost, long everyMillis)
      throws InterruptedException {
    long startNanos = nanoTime();
    T value = read.get();
    while (!accept.test(value) && nanoTime() - startNanos < atMost.toNanos()) {
      sleeper.sleep(everyMillis);
      value = read.get();
    }
    return value;
  }

  public long nanoTime() {
    return nanoTime.getAsLong();
  }
}
