package dev.flotilla.backup.progress;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Counts the bytes of long steps, one step after the other. Any thread may call it. */
public final class ProgressMeter {
  private static final long REPORT_EVERY_NANOS = Duration.ofMillis(200).toNanos();

  /**
   * @param step what is being done, such as "copying checkpoints"
   * @param totalBytes 0 = unknown
   * @param timeLeft at the step's speed so far; empty while that is unknown
   */
  public record Report(
      String step, long doneBytes, long totalBytes, Optional<Duration> timeLeft, boolean ended) {}

  private final LongSupplier nanoTime;
  private final Consumer<Report> listener;

  private String step = "";
  private long total;
  private long done;
  private long beganNanos;
  private long reportedNanos;

  /**
   * @param listener hears the beginning and end of each step, and five reports a second between
   */
  public ProgressMeter(LongSupplier nanoTime, Consumer<Report> listener) {
    this.nanoTime = nanoTime;
    this.listener = listener;
  }

  /** A meter that tells nobody. */
  public static ProgressMeter silent() {
    return new ProgressMeter(() -> 0, _ -> {});
  }

  /** Ends the current step and begins another; {@code totalBytes} is 0 when it is unknown. */
  public synchronized void begin(String name, long totalBytes) {
    end();
    step = name;
    total = totalBytes;
    done = 0;
    beganNanos = nanoTime.getAsLong();
    report(beganNanos, false);
  }

  public synchronized void advance(long bytes) {
    done += bytes;
    long now = nanoTime.getAsLong();
    if (!step.isEmpty() && now - reportedNanos >= REPORT_EVERY_NANOS) {
      report(now, false);
    }
  }

  /** Ends the current step, if there is one. */
  public synchronized void end() {
    if (!step.isEmpty()) {
      report(nanoTime.getAsLong(), true);
      step = "";
    }
  }

  private void report(long now, boolean ended) {
    reportedNanos = now;
    long shownTotal = total == 0 ? 0 : Math.max(total, done);
    Optional<Duration> left = Optional.empty();
    if (done > 0 && total > 0 && !ended) {
      double nanosPerByte = (double) (now - beganNanos) / done;
      left = Optional.of(Duration.ofNanos((long) (nanosPerByte * (shownTotal - done))));
    }
    listener.accept(new Report(step, done, shownTotal, left, ended));
  }
}
