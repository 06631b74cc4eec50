package dev.flotilla.bench.testbed;

import java.time.Duration;
import picocli.CommandLine.Option;

/**
 * The command-line options of a benchmark whose trials (measured runs of one system) all have the
 * same length. Times are in seconds.
 */
public final class Timing {
  @Option(names = "--rounds", paramLabel = "N", description = "Runs per measured configuration.")
  public int rounds;

  @Option(
      names = "--seconds",
      paramLabel = "TIME",
      converter = Converters.PositiveSeconds.class,
      description = "Length of each run: seconds, or a duration such as 2m.")
  public double seconds;

  @Option(
      names = "--warmup",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "Length of the warm-up, which is not measured.")
  public double warmup;

  public Timing(int rounds, double seconds, double warmup) {
    this.rounds = rounds;
    this.seconds = seconds;
    this.warmup = warmup;
  }

  /** Returns the size of a full run with these rounds, as opposed to a quick smoke test. */
  public Scale scale() {
    return new Scale(rounds, /* quick= */ false);
  }

  /** Returns the length of a trial, rounded up to whole seconds. */
  public int wholeSeconds() {
    return (int) Math.ceil(seconds);
  }

  public static Duration duration(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }
}
