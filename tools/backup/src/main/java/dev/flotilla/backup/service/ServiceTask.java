package dev.flotilla.backup.service;

import dev.flotilla.common.net.Backoff;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.health.v1.FailingTask;
import dev.flotilla.raft.env.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A recurring task of the backup service, which is retried with exponential backoff. The task logs
 * its first failure, one failure per minute after that, and its recovery.
 */
public final class ServiceTask {
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);
  private static final Duration INITIAL_BACKOFF = Duration.ofMillis(250);

  /** Performs the work that is due, and returns the delay until the next run. */
  interface Work {
    Duration run() throws IOException;
  }

  private final String name;
  private final Work work;
  private final Duration maxBackoff;
  private final Clock clock;
  private final Consumer<String> log;

  private int failures;
  private long loggedNanos;
  private long firstFailureNanos;
  private volatile @Nullable String failure;

  ServiceTask(String name, Work work, Duration maxBackoff, Clock clock, Consumer<String> log) {
    this.name = name;
    this.work = work;
    this.maxBackoff = maxBackoff;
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
   * @throws IOException only if the service must stop, as when it has lost its lease to another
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
      if (isFatal(e)) {
        throw e;
      }
      return onFailure(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    }
  }

  /** Runs the task like {@link #step}, but also logs and retries runtime exceptions. */
  public Duration runOnceCatchingUnchecked() throws IOException {
    try {
      return step();
    } catch (RuntimeException e) {
      StackTraceElement[] stack = e.getStackTrace();
      return onFailure(stack.length == 0 ? e.toString() : e + " at " + stack[0]);
    }
  }

  /** Returns the failure for the cluster's status, if the task keeps failing. Thread-safe. */
  Optional<FailingTask> persistentFailure() {
    return Optional.ofNullable(failure)
        .map(message -> FailingTask.newBuilder().setName(name).setProblem(message).build());
  }

  private Duration onFailure(String message) {
    long now = clock.nanoTime();
    if (failures == 0) {
      firstFailureNanos = now;
    } else if (now - firstFailureNanos >= Tasks.PERSISTENT_FAILURE_NANOS) {
      failure = message;
    }
    if (failures == 0 || now - loggedNanos >= LOG_INTERVAL.toNanos()) {
      log.accept(name + " has failed and will be repeated: " + message);
      loggedNanos = now;
    }
    long maxNanos = TimeUnit.NANOSECONDS.convert(maxBackoff);
    return Duration.ofNanos(
        Backoff.doubled(INITIAL_BACKOFF.toNanos(), maxNanos, Math.min(failures++, 16)));
  }

  /** Returns whether the cluster has rejected the service, or given its lease to another. */
  private static boolean isFatal(IOException failure) {
    return failure instanceof SourceException cluster
        && (cluster.reason() == SourceException.Reason.LEASE_LOST
            || cluster.reason() == SourceException.Reason.REFUSED);
  }
}
