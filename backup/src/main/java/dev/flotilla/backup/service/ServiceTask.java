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
 * One of the service's tasks. After a failure it pauses, longer each time, and it logs only when
 * the trouble begins, each minute while it lasts, and when it ends.
 */
public final class ServiceTask {
  private static final Duration LOG_EVERY = Duration.ofMinutes(1);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(250);

  /** Does what is due, and returns the time until more may be. */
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
   * Blocks while it works. One thread at a time may call it.
   *
   * @return how long to wait before the next call
   * @throws IOException only when the service must end, as when another writer has its lease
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

  /** Like {@link #step}, but a bug is logged and repeated like any other failure. */
  public Duration stepDespiteBugs() throws IOException {
    try {
      return step();
    } catch (RuntimeException e) {
      StackTraceElement[] calls = e.getStackTrace();
      return failed(calls.length == 0 ? e.toString() : e + " at " + calls[0]);
    }
  }

  /** For the cluster's status; empty unless the task keeps failing. Any thread may ask. */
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
