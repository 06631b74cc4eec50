package dev.flotilla.backup.format;

import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.common.net.Backoff;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Retries calls to a target after transient failures, with exponential backoff. A server that was
 * never reached is probably misconfigured, and gets only a few attempts. Thread-safe.
 */
public final class Retries {
  /** How long one call is retried. The timeout is long enough to outlast a server restart. */
  public static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final long MIN_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 5_000;

  /** The number of attempts that are made regardless of how long they take. */
  private static final int MIN_ATTEMPTS = 3;

  /** Failures before attempt {@link #MIN_ATTEMPTS} are logged only after this long. */
  private static final Duration LOG_DELAY = Duration.ofSeconds(10);

  private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);

  public interface Sleeper {
    void sleep(Duration time) throws InterruptedException;
  }

  interface Attempt<R> {
    R run() throws IOException;
  }

  private final Clock clock;
  private final Sleeper sleeper;
  private final Consumer<String> log;
  private long nextLogNanos;

  /** The {@code log} receives messages for operators, and may be called from any thread. */
  public Retries(Clock clock, Sleeper sleeper, Consumer<String> log) {
    this.clock = clock;
    this.sleeper = sleeper;
    this.log = log;
    nextLogNanos = clock.nanoTime();
  }

  <R> R run(String action, Attempt<R> attempt) throws IOException {
    long startNanos = clock.nanoTime();
    for (int attempts = 1; ; attempts++) {
      try {
        return attempt.run();
      } catch (TargetException e) {
        boolean isTransient = e.kind() == TargetException.Kind.TRANSIENT;
        if (!isTransient && e.kind() != TargetException.Kind.NEVER_REACHED) {
          throw e;
        }
        Duration elapsed = Duration.ofNanos(clock.nanoTime() - startNanos);
        if (attempts >= MIN_ATTEMPTS) {
          if (!isTransient) {
            throw e;
          }
          if (elapsed.compareTo(TIMEOUT) >= 0) {
            throw new IOException(
                "%s (%d attempts in %d s)".formatted(e.getMessage(), attempts, elapsed.toSeconds()),
                e);
          }
        }
        if (isTransient && (attempts >= MIN_ATTEMPTS || elapsed.compareTo(LOG_DELAY) >= 0)) {
          logRetry(action, e);
        }
      }
      sleep(Duration.ofMillis(Backoff.doubled(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS, attempts - 1)));
    }
  }

  private synchronized void logRetry(String action, TargetException failure) {
    long now = clock.nanoTime();
    if (now - nextLogNanos >= 0) {
      nextLogNanos = now + LOG_INTERVAL.toNanos();
      log.accept(
          "trying for up to %d minutes to %s: %s"
              .formatted(TIMEOUT.toMinutes(), action, failure.getMessage()));
    }
  }

  private void sleep(Duration backoff) throws InterruptedIOException {
    try {
      sleeper.sleep(backoff);
    } catch (InterruptedException _) {
      throw new InterruptedIOException("the wait for the target was interrupted");
    }
  }
}
