package dev.flotilla.bench.report;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/**
 * The median, minimum and maximum of a metric over the rounds (repetitions) of a benchmark. A
 * {@link Sample} is one system's result in one round.
 */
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
  public static Spread of(List<Sample> samples, ToDoubleFunction<Sample> metric) {
    return of(samples.stream().mapToDouble(metric)).orElseThrow();
  }

  /**
   * Returns the spread of the ratios between the samples and a baseline. Because the machine's
   * speed drifts, each sample is divided by the baseline's sample from the same round, or else from
   * the nearest round that has a valid sample.
   */
  public static Optional<Spread> ofRatios(
      List<Sample> samples, List<Sample> baseline, ToDoubleFunction<Sample> metric) {
    return of(
        samples.stream()
            .flatMapToDouble(sample ->
                baseline.stream()
                    .filter(reference -> metric.applyAsDouble(reference) > 0)
                    .min(
                        Comparator.comparingInt(
                            reference -> Math.abs(reference.round() - sample.round())))
                    .stream()
                    .mapToDouble(reference ->
                        metric.applyAsDouble(sample) / metric.applyAsDouble(reference))));
  }

  /**
   * Returns the same range as {@link #ofRatios}, but with the ratio of the two medians as the
   * middle value, so that it agrees with the medians shown in a report.
   */
  static Optional<Spread> ofMedians(
      List<Sample> samples, List<Sample> baseline, ToDoubleFunction<Sample> metric) {
    return ofRatios(samples, baseline, metric)
        .map(rounds ->
            new Spread(
                of(samples, metric).median / of(baseline, metric).median,
                rounds.lowest,
                rounds.highest));
  }

  String text() {
    return "%s (%s–%s)"
        .formatted(
            MarkdownText.formatNumber(median),
            MarkdownText.formatNumber(lowest),
            MarkdownText.formatNumber(highest));
  }
}
