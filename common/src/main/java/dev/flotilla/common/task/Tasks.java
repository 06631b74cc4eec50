package dev.flotilla.common.task;

import dev.flotilla.common.text.Failures;
import dev.flotilla.proto.health.v1.FailingTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Logs and counts the failures of periodic tasks, and tracks persistent ones. Thread-safe. */
public final class Tasks {
  /** The process-wide instance, which all nodes in the process share, like the log. */
  public static final Tasks PROCESS = new Tasks(System::nanoTime);

  /** An instance that rethrows unchecked exceptions, so that tests and simulations notice bugs. */
  public static final Tasks STRICT = new Tasks(() -> 0, /* strict= */ true);

  /** The name under which a server reports the native libraries that it could not load. */
  public static final String NATIVE_LIBRARIES = "native-libraries";

  private static final Logger LOG = LoggerFactory.getLogger(Tasks.class);

  private static final String FAILURE_LOG_FORMAT = "event=task-failed task={} why=\"{}\"";
  private static final long LOG_EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * How long a task must keep failing to be reported. Shorter failures are normal, for example
   * during an election or while files are being replaced.
   */
  public static final long PERSISTENT_FAILURE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * How long a failure is remembered. This exceeds every task's period, so a task that has not run
   * for this long is no longer in use.
   */
  static final long FORGET_NANOS = TimeUnit.SECONDS.toNanos(90);

  private static final int MAX_REPORTED = 16;
  private static final int MAX_TEXT_CHARS = 300;

  private record FailureStreak(long firstNanos, long lastNanos, String problem, boolean logged) {
    boolean isPersistent() {
      return lastNanos - firstNanos >= PERSISTENT_FAILURE_NANOS;
    }
  }

  private final LongSupplier nanoTime;
  private final boolean strict;

  // Guarded by this.
  private final SortedMap<String, Long> failures = new TreeMap<>();
  private final Map<String, Long> loggedNanos = new TreeMap<>();
  private final Map<PeriodicTask, FailureStreak> streaks = new LinkedHashMap<>();
  private final Map<String, FailingTask> lasting = new TreeMap<>();

  public Tasks(LongSupplier nanoTime) {
    this(nanoTime, /* strict= */ false);
  }

  private Tasks(LongSupplier nanoTime, boolean strict) {
    this.nanoTime = nanoTime;
    this.strict = strict;
  }

  /** Creates a task. The name is a metric label, so it must be constant. Tasks may share one. */
  public synchronized PeriodicTask named(String name) {
    failures.putIfAbsent(name, 0L);
    return new PeriodicTask(name, this);
  }

  /** Reports a step of the process's start that has failed, and that is not repeated. */
  public synchronized void reportUntilRestart(String name, String problem) {
    failures.merge(name, 1L, Long::sum);
    lasting.put(name, message(name, problem));
  }

  /** Returns the number of failed runs so far, by task name. */
  public synchronized SortedMap<String, Long> failures() {
    return new TreeMap<>(failures);
  }

  /** Returns the persistently failing tasks, one for each name. */
  public synchronized List<FailingTask> failing() {
    forgetOld();
    SortedMap<String, FailingTask> byName = new TreeMap<>(lasting);
    streaks.forEach((task, streak) -> {
      if (streak.isPersistent()) {
        byName.put(task.name(), message(task.name(), streak.problem));
      }
    });
    return List.copyOf(byName.values());
  }

  /** Truncates and sanitizes the failures that another process has reported, for display. */
  public static List<FailingTask> sanitize(List<FailingTask> reported) {
    return reported.stream()
        .limit(MAX_REPORTED)
        .map(task -> message(task.getName(), task.getProblem()))
        .toList();
  }

  private static FailingTask message(String name, String problem) {
    return FailingTask.newBuilder().setName(oneLine(name)).setProblem(oneLine(problem)).build();
  }

  private static String oneLine(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS)).replaceAll("\\p{Cc}+", " ");
  }

  void rethrowIfStrict(Throwable failure) {
    if (strict) {
      switch (failure) {
        case Error error -> throw error;
        case RuntimeException bug -> throw bug;
        default -> {}
      }
    }
  }

  /**
   * Counts and logs a failed run.
   *
   * @param wasThrown true if the task threw, and false if an asynchronous call failed. Calls fail
   *     during every election, so that is logged as a warning only if it persists
   */
  void onFailure(PeriodicTask task, Throwable failure, boolean wasThrown) {
    Throwable cause = unwrap(failure);
    String problem = Failures.describe(cause);
    // Log outside the lock, so that a slow disk does not block status requests.
    Level level = count(task, problem, wasThrown).orElse(null);
    if (level == Level.WARN) {
      LOG.warn(
          FAILURE_LOG_FORMAT,
          task.name(),
          oneLine(problem),
          cause instanceof IOException ? null : cause);
    } else if (level == Level.INFO) {
      LOG.info(FAILURE_LOG_FORMAT, task.name(), oneLine(problem));
    }
  }

  private static Throwable unwrap(Throwable failure) {
    boolean wraps =
        failure instanceof CompletionException || failure instanceof UncheckedIOException;
    Throwable cause = failure.getCause();
    return wraps && cause != null ? unwrap(cause) : failure;
  }

  /** Counts a failure, and returns its log level, or empty if a similar line is recent. */
  private synchronized Optional<Level> count(PeriodicTask task, String problem, boolean wasThrown) {
    if (strict) {
      return Optional.of(Level.INFO);
    }
    forgetOld();
    long now = nanoTime.getAsLong();
    failures.merge(task.name(), 1L, Long::sum);
    FailureStreak old =
        streaks.getOrDefault(task, new FailureStreak(now, now, problem, /* logged= */ false));
    Level level =
        wasThrown || now - old.firstNanos >= PERSISTENT_FAILURE_NANOS ? Level.WARN : Level.INFO;
    String kind = task.name() + " " + level;
    boolean logs = now - loggedNanos.getOrDefault(kind, now - LOG_EVERY_NANOS) >= LOG_EVERY_NANOS;
    if (logs) {
      loggedNanos.put(kind, now);
    }
    streaks.put(task, new FailureStreak(old.firstNanos, now, problem, old.logged || logs));
    return logs ? Optional.of(level) : Optional.empty();
  }

  private void forgetOld() {
    long now = nanoTime.getAsLong();
    streaks.values().removeIf(streak -> now - streak.lastNanos > FORGET_NANOS);
  }

  void onRecovery(PeriodicTask task) {
    if (forget(task)) {
      LOG.info("event=task-recovered task={}", task.name());
    }
  }

  /** Clears a task's failure state, and returns whether its failure had been logged. */
  synchronized boolean forget(PeriodicTask task) {
    FailureStreak streak = streaks.remove(task);
    return streak != null && streak.logged;
  }
}
