package dev.flotilla.backup.progress;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Tracks the progress, in bytes, of a sequence of long-running steps. Thread-safe. */
public final class ProgressMeter {
  private static final long REPORT_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

  /**
   * The progress of the current step.
   *
   * @param step a description such as "copying checkpoints"
   * @param totalBytes the step's size, or 0 if it is unknown
   * @param timeLeft an estimate from the step's throughput so far, or empty if there is none
   */
  public record Report(
      String step, long doneBytes, long totalBytes, Optional<Duration> timeLeft, boolean ended) {}

  private final LongSupplier nanoTime;
  private final Consumer<Report> listener;

  private String step = "";
  private long total;
  private long done;
  private long startNanos;
  private long reportedNanos;

  /** The listener hears each step's start and end, and up to five reports a second in between. */
  public ProgressMeter(LongSupplier nanoTime, Consumer<Report> listener) {
    this.nanoTime = nanoTime;
    this.listener = listener;
  }

  /** Returns a meter that discards its reports. */
  public static ProgressMeter silent() {
    return new ProgressMeter(() -> 0, _ -> {});
  }

  /** Ends the current step and begins another; {@code totalBytes} is 0 when it is unknown. */
  public synchronized void begin(String name, long totalBytes) {
    end();
    step = name;
    total = totalBytes;
    done = 0;
    startNanos = nanoTime.getAsLong();
    report(startNanos, /* ended= */ false);
  }

  public synchronized void advance(long bytes) {
    done += bytes;
    long now = nanoTime.getAsLong();
    if (!step.isEmpty() && now - reportedNanos >= REPORT_INTERVAL_NANOS) {
      report(now, /* ended= */ false);
    }
  }

  /** Ends the current step, if there is one. */
  public synchronized void end() {
    if (!step.isEmpty()) {
      report(nanoTime.getAsLong(), /* ended= */ true);
      step = "";
    }
  }

  private void report(long now, boolean ended) {
    reportedNanos = now;
    long shownTotal = total == 0 ? 0 : Math.max(total, done);
    Optional<Duration> left = Optional.empty();
    if (done > 0 && total > 0 && !ended) {
      double nanosPerByte = (double) (now - startNanos) / done;
      left = Optional.of(Duration.ofNanos((long) (nanosPerByte * (shownTotal - done))));
    }
    listener.accept(new Report(step, done, shownTotal, left, ended));
  }
}
