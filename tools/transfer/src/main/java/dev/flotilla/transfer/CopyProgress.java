package dev.flotilla.transfer;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Periodically prints the progress of an import or export, and estimates the remaining time from
 * the average rate.
 */
public final class CopyProgress {
  public static final Duration LOG_INTERVAL = Duration.ofSeconds(5);

  private final String verb;
  private final LongSupplier nanoTime;
  private final long intervalNanos;
  private final Consumer<String> output;
  private final long startNanos;
  private long lastPrintNanos;

  /**
   * Creates a printer whose lines begin with a {@code verb} such as "copied". The interval also
   * precedes the first line, so that a short operation prints nothing.
   */
  public CopyProgress(
      String verb, LongSupplier nanoTime, Duration interval, Consumer<String> output) {
    this.verb = verb;
    this.nanoTime = nanoTime;
    this.intervalNanos = interval.toNanos();
    this.output = output;
    this.startNanos = nanoTime.getAsLong();
    this.lastPrintNanos = startNanos;
  }

  public static CopyProgress silent() {
    return new CopyProgress("", () -> 0, LOG_INTERVAL, _ -> {});
  }

  /** Prints the progress if the interval has passed. The {@code fraction} is 0 if unknown. */
  public void update(long keys, double fraction) {
    long now = nanoTime.getAsLong();
    if (now - lastPrintNanos < intervalNanos) {
      return;
    }
    lastPrintNanos = now;
    String line = "%s: %,d keys".formatted(verb, keys);
    if (fraction > 0 && fraction < 1) {
      Duration remaining =
          Duration.ofNanos((long) ((now - startNanos) * (1 - fraction) / fraction));
      line += ", %d %%, about %s left".formatted((int) (100 * fraction), formatEstimate(remaining));
    }
    output.accept(line);
  }

  /** Formats a time estimate in coarse units, as at least one second. */
  public static String formatEstimate(Duration time) {
    if (time.toHours() > 0) {
      return time.toHours() + " h " + time.toMinutesPart() + " min";
    }
    return time.toMinutes() > 1 ? time.toMinutes() + " min" : Math.max(1, time.toSeconds()) + " s";
  }
}
