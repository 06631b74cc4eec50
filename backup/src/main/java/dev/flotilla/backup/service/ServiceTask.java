package dev.flotilla.backup.service;

import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.health.v1.FailingTask;
import dev.flotilla.proto.task.Tasks;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A recurring task of the backup service, which is retried with exponential backoff. The task logs
 * its first failure, one failure per minute after that, and its recovery.
 */
public final class ServiceTask {
  private static final Duration LOG_EVERY = Duration.ofMinutes(1);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(250);

  /** Performs the work that is due, and returns the delay until the next run. */
  interface Work {
    Duration run() throws IOException;
  }

  private final String name;
  private final Work work;
  private final Duration longestPause;
  private final Clock clock;
  private final Consumer<String> log;

  private int failures;
  private long loggedNanos;
  private long firstFailureNanos;
  private volatile @Nullable String failure;

  ServiceTask(String name, Work work, Duration longestPause, Clock clock, Consumer<String> log) {
    this.name = name;
    this.work = work;
    this.longestPause = longestPause;
    this.clock = clock;
    this.log = log;
  }

  public String name() {
    return name;
  }

  /**
   * Runs the task once, blocking until it is done. Must not be called concurrently.
   *
   * @return how long to wait before the next call
   * @throws IOException only if the service must stop, as when another writer has taken its lease
   */
  public Duration step() throws IOException {
    try {
      Duration pause = work.run();
      if (failures > 0) {
        log.accept(name + " works again");
        failures = 0;
        failure = null;
      }
      return pause;
    } catch (IOException e) {
      if (isFinal(e)) {
        throw e;
      }
      return failed(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    }
  }

  /** Runs the task like {@link #step}, but also logs and retries runtime exceptions. */
  public Duration stepDespiteBugs() throws IOException {
    try {
      return step();
    } catch (RuntimeException e) {
      StackTraceElement[] calls = e.getStackTrace();
      return failed(calls.length == 0 ? e.toString() : e + " at " + calls[0]);
    }
  }

  /**
   * Returns the failure to show in the cluster's status, or empty unless the task keeps failing.
   * May be called from any thread.
   */
  Optional<FailingTask> failing() {
    return Optional.ofNullable(failure)
        .map(why -> FailingTask.newBuilder().setName(name).setProblem(why).build());
  }

  private Duration failed(String why) {
    long now = clock.nanoTime();
    if (failures == 0) {
      firstFailureNanos = now;
    } else if (now - firstFailureNanos >= Tasks.KEEPS_FAILING_NANOS) {
      failure = why;
    }
    if (failures == 0 || now - loggedNanos >= LOG_EVERY.toNanos()) {
      log.accept(name + " has failed and will be repeated: " + why);
      loggedNanos = now;
    }
    Duration pause = FIRST_PAUSE.multipliedBy(1L << Math.min(failures++, 16));
    return pause.compareTo(longestPause) < 0 ? pause : longestPause;
  }

  private static boolean isFinal(IOException failure) {
    return failure instanceof SourceException cluster
        && (cluster.reason() == SourceException.Reason.LEASE_LOST
            || cluster.reason() == SourceException.Reason.REFUSED);
  }
}
