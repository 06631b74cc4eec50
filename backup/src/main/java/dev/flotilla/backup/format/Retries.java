package dev.flotilla.backup.format;

import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Retries calls to backup storage after transient failures, with exponential backoff. Thread-safe.
 */
public final class Retries {
  /** How long one call is retried. The timeout is long enough to outlast a server restart. */
  public static final Duration PATIENCE = Duration.ofMinutes(5);

  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

  /** The number of attempts that are made regardless of how long they take. */
  private static final int FIRST_ATTEMPTS = 3;

  /**
   * Failures before attempt {@link #FIRST_ATTEMPTS} are logged only once the call has taken this
   * long.
   */
  private static final Duration QUIET = Duration.ofSeconds(10);

  private static final Duration TELL_EVERY = Duration.ofSeconds(30);

  /** Waits between attempts. */
  public interface Sleeper {
    void sleep(Duration time) throws InterruptedException;
  }

  interface Attempt<R> {
    R run() throws IOException;
  }

  private final Clock clock;
  private final Sleeper sleeper;
  private final Consumer<String> log;
  private long tellAtNanos;

  /**
   * Creates an instance.
   *
   * @param log receives messages for operators, and may be called from any thread
   */
  public Retries(Clock clock, Sleeper sleeper, Consumer<String> log) {
    this.clock = clock;
    this.sleeper = sleeper;
    this.log = log;
    tellAtNanos = clock.nanoTime();
  }

  <R> R run(String action, Attempt<R> attempt) throws IOException {
    long began = clock.nanoTime();
    Duration pause = FIRST_PAUSE;
    for (int attempts = 1; ; attempts++) {
      try {
        return attempt.run();
      } catch (TargetException e) {
        boolean passing = e.kind() == TargetException.Kind.PASSING;
        if (!passing && e.kind() != TargetException.Kind.UNREACHED) {
          throw e;
        }
        Duration spent = Duration.ofNanos(clock.nanoTime() - began);
        if (attempts >= FIRST_ATTEMPTS) {
          if (!passing) {
            throw e;
          }
          if (spent.compareTo(PATIENCE) >= 0) {
            throw new IOException(
                "%s (%d attempts in %d s)".formatted(e.getMessage(), attempts, spent.toSeconds()),
                e);
          }
        }
        if (passing && (attempts >= FIRST_ATTEMPTS || spent.compareTo(QUIET) >= 0)) {
          tell(action, e);
        }
      }
      sleep(pause);
      pause = Duration.ofNanos(Math.min(2 * pause.toNanos(), LONGEST_PAUSE.toNanos()));
    }
  }

  private synchronized void tell(String action, TargetException failure) {
    long now = clock.nanoTime();
    if (now - tellAtNanos >= 0) {
      tellAtNanos = now + TELL_EVERY.toNanos();
      log.accept(
          "trying for up to %d minutes to %s: %s"
              .formatted(PATIENCE.toMinutes(), action, failure.getMessage()));
    }
  }

  private void sleep(Duration pause) throws InterruptedIOException {
    try {
      sleeper.sleep(pause);
    } catch (InterruptedException _) {
      throw new InterruptedIOException("the wait for the target was interrupted");
    }
  }
}
