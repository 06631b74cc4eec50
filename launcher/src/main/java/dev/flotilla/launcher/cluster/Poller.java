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

  /** An abstraction of {@link Thread#sleep(long)} that tests can replace. */
  @FunctionalInterface
  public interface Sleeper {
    void sleep(long millis) throws InterruptedException;
  }

  public Poller(LongSupplier nanoTime, Sleeper sleeper) {
    this.nanoTime = nanoTime;
    this.sleeper = sleeper;
  }

  /** Polls until the condition is true, or returns false once the timeout expires. */
  public boolean until(BooleanSupplier condition, Duration timeout, long intervalMillis)
      throws InterruptedException {
    return poll(condition::getAsBoolean, Boolean::booleanValue, timeout, intervalMillis);
  }

  /** Polls until a value is accepted and returns it, or returns the last value on timeout. */
  public <T> T poll(Supplier<T> read, Predicate<T> accept, Duration timeout, long intervalMillis)
      throws InterruptedException {
    long startNanos = nanoTime();
    T value = read.get();
    while (!accept.test(value) && nanoTime() - startNanos < timeout.toNanos()) {
      sleeper.sleep(intervalMillis);
      value = read.get();
    }
    return value;
  }

  public long nanoTime() {
    return nanoTime.getAsLong();
  }
}
