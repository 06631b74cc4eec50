package dev.flotilla.bench.report;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/** The median, minimum and maximum of a metric over the rounds (repetitions) of a benchmark. */
public record Spread(double median, double lowest, double highest) {

  /** Returns the spread of the values, or empty if there are none. */
  static Optional<Spread> of(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    int count = sorted.length;
    return count == 0
        ? Optional.empty()
        : Optional.of(
            new Spread(
                (sorted[(count - 1) / 2] + sorted[count / 2]) / 2, sorted[0], sorted[count - 1]));
  }

  /** Returns the spread of a metric over a non-empty list of samples. */
  public static Spread of(List<Sample> turns, ToDoubleFunction<Sample> figure) {
    return of(turns.stream().mapToDouble(figure)).orElseThrow();
  }

  /**
   * Returns the spread of the ratios between the samples and a baseline. Because the machine's
   * speed drifts, each sample is divided by the baseline's sample from the same round, or else from
   * the nearest round that has a valid sample.
   */
  public static Optional<Spread> ofRatios(
      List<Sample> turns, List<Sample> against, ToDoubleFunction<Sample> figure) {
    return of(
        turns.stream()
            .flatMapToDouble(ours ->
                against.stream()
                    .filter(theirs -> figure.applyAsDouble(theirs) > 0)
                    .min(Comparator.comparingInt(theirs -> Math.abs(theirs.round() - ours.round())))
                    .stream()
                    .mapToDouble(
                        theirs -> figure.applyAsDouble(ours) / figure.applyAsDouble(theirs))));
  }

  /**
   * Returns the same range as {@link #ofRatios}, but with the ratio of the two medians as the
   * middle value, so that it agrees with the medians shown in a report.
   */
  static Optional<Spread> ofMedians(
      List<Sample> turns, List<Sample> against, ToDoubleFunction<Sample> figure) {
    return ofRatios(turns, against, figure)
        .map(rounds ->
            new Spread(
                of(turns, figure).median / of(against, figure).median,
                rounds.lowest,
                rounds.highest));
  }

  String text() {
    return "%s (%s–%s)"
        .formatted(
            MarkdownText.figure(median), MarkdownText.figure(lowest), MarkdownText.figure(highest));
  }
}
