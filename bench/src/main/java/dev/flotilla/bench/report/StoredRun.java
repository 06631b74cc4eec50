package dev.flotilla.bench.report;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Holds the results of a benchmark run, all from one commit. An experiment applies one workload to
 * several subjects (systems or usage patterns). Each sample is one measured run of one subject, and
 * a {@link Spread} is a metric's median and range over such samples.
 */
public record StoredRun(Conditions conditions, List<Sample> samples) {
  /** The placeholder for a benchmark that has never run. */
  static final StoredRun NONE =
      new StoredRun(new Conditions("", "", "", "", "", Map.of()), List.of());

  /**
   * The environment in which the benchmark ran.
   *
   * @param memory the {@code memory} setting of Flotilla's processes
   * @param versions the versions of the compared systems, by name
   */
  public record Conditions(
      String commit,
      String date,
      String machine,
      String java,
      String memory,
      Map<String, String> versions) {}

  /** Returns a copy in which all samples of one experiment are replaced. */
  public StoredRun withSamplesReplaced(Experiment experiment, List<Sample> measured) {
    return new StoredRun(
        conditions,
        Stream.concat(
                samples.stream().filter(sample -> sample.experiment() != experiment),
                measured.stream())
            .sorted(Comparator.comparing(Sample::experiment))
            .toList());
  }

  /** Returns a copy with additional samples. */
  public StoredRun plus(List<Sample> measured) {
    return new StoredRun(conditions, Stream.concat(samples.stream(), measured.stream()).toList());
  }

  /**
   * Returns the matching samples, except the disturbed ones, during which other systems on the
   * machine used too much CPU.
   */
  Stream<Sample> samples(Experiment experiment, Subject subject) {
    return samples.stream()
        .filter(sample -> sample.experiment() == experiment && sample.subject() == subject)
        .filter(sample -> !sample.wasDisturbed());
  }

  Optional<Spread> spread(Experiment experiment, Subject subject, ToDoubleFunction<Sample> metric) {
    return Spread.of(samples(experiment, subject).mapToDouble(metric));
  }

  /**
   * Returns the spread of the subject's metric divided by the baseline's, pairing the samples of
   * the same round of measurements.
   */
  Optional<Spread> ratio(
      Experiment experiment, Subject subject, Subject baseline, ToDoubleFunction<Sample> metric) {
    return Spread.ofRatios(
        samples(experiment, subject).toList(), samples(experiment, baseline).toList(), metric);
  }

  /**
   * Returns an experiment's undisturbed samples, grouped by row label in the order in which the
   * labels first appear. A row label names the subject and its configuration in the report.
   */
  Map<String, List<Sample>> byRowLabel(Experiment experiment) {
    return samples.stream()
        .filter(sample -> sample.experiment() == experiment && !sample.wasDisturbed())
        .collect(Collectors.groupingBy(Sample::rowLabel, LinkedHashMap::new, Collectors.toList()));
  }
}
