package dev.flotilla.bench.report;

import java.util.Optional;
import java.util.stream.DoubleStream;

/** A figure over all rounds. */
record Spread(double median, double lowest, double highest) {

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

  String text() {
    return "%s (%s–%s)"
        .formatted(
            MarkdownText.figure(median), MarkdownText.figure(lowest), MarkdownText.figure(highest));
  }
}
