package dev.flotilla.bench.report;

import java.util.List;
import java.util.Optional;

/**
 * The ratio of two builds' mean CPU time per operation, from paired rounds. Unlike a median, the
 * mean includes rare background work such as compactions, though their full cost shows only after
 * minutes.
 *
 * <p>To see the noise, compare a checkout with its copy. Leaders on fewer nodes make writes
 * cheaper, so check that both clusters place them alike.
 *
 * @param standardError the standard error of the ratio estimator, which assumes independent rounds
 */
record CpuRatio(double ratio, double standardError) {
  private static final int MIN_ROUNDS = 5;

  /**
   * Returns the ratio of {@code ours} to {@code theirs}, or empty if the rounds are too few for a
   * standard error or do not pair up. A round measures each build once, and a sample is one such
   * measurement.
   */
  static Optional<CpuRatio> of(List<Sample> ours, List<Sample> theirs) {
    int rounds = ours.size();
    double baseline = mean(theirs);
    if (rounds < MIN_ROUNDS || rounds != theirs.size() || baseline == 0) {
      return Optional.empty();
    }
    double ratio = mean(ours) / baseline;
    double squares = 0;
    for (int i = 0; i < rounds; i++) {
      squares += Math.pow(ours.get(i).cpuMicros() - ratio * theirs.get(i).cpuMicros(), 2);
    }
    return Optional.of(new CpuRatio(ratio, Math.sqrt(squares / rounds / (rounds - 1)) / baseline));
  }

  private static double mean(List<Sample> samples) {
    return samples.stream().mapToDouble(Sample::cpuMicros).average().orElse(0);
  }

  String text() {
    return MarkdownText.format("; mean %.2f ± %.2f", ratio, standardError);
  }
}
