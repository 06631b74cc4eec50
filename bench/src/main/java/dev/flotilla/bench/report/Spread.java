package dev.flotilla.bench.report;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/** A figure over all rounds. */
public record Spread(double median, double lowest, double highest) {

  /** Empty without values. */
  static Optional<Spread> of(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    int count = sorted.length;
    return count == 0
        ? Optional.empty()
        : Optional.of(
            new Spread(
                (sorted[(count - 1) / 2] + sorted[count / 2]) / 2, sorted[0], sorted[count - 1]));
  }

  /** Of at least one turn. */
  public static Spread of(List<Sample> turns, ToDoubleFunction<Sample> figure) {
    return of(turns.stream().mapToDouble(figure)).orElseThrow();
  }

  /**
   * The machine's speed drifts, so each turn is divided by the other's turn of the same round, or
   * of the nearest round that counts.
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

  /** As {@link #ofRatios}, but its middle is what a reader gets who divides the two medians. */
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
