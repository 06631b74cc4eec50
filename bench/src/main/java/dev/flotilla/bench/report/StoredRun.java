package dev.flotilla.bench.report;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The results of a benchmark, all from one commit. */
public record StoredRun(Conditions conditions, List<Sample> samples) {
  /** Before the first run. */
  static final StoredRun NONE =
      new StoredRun(new Conditions("", "", "", "", "", Map.of()), List.of());

  /**
   * @param memory the setting of Flotilla's processes
   * @param versions of the other programs, by their names
   */
  public record Conditions(
      String commit,
      String date,
      String machine,
      String java,
      String memory,
      Map<String, String> versions) {}

  /** These results with all rounds of one experiment replaced. */
  public StoredRun with(Experiment experiment, List<Sample> measured) {
    return new StoredRun(
        conditions,
        Stream.concat(
                samples.stream().filter(sample -> sample.experiment() != experiment),
                measured.stream())
            .sorted(Comparator.comparing(Sample::experiment))
            .toList());
  }

  /** These results with more turns. */
  public StoredRun plus(List<Sample> measured) {
    return new StoredRun(conditions, Stream.concat(samples.stream(), measured.stream()).toList());
  }

  /** The turns that count. */
  Stream<Sample> samples(Experiment experiment, Subject subject) {
    return samples.stream()
        .filter(sample -> sample.experiment() == experiment && sample.subject() == subject)
        .filter(sample -> !sample.wasDisturbed());
  }

  Optional<Spread> spread(Experiment experiment, Subject subject, ToDoubleFunction<Sample> figure) {
    return Spread.of(samples(experiment, subject).mapToDouble(figure));
  }

  Optional<Spread> ratio(
      Experiment experiment, Subject subject, Subject against, ToDoubleFunction<Sample> figure) {
    return Spread.ofRatios(
        samples(experiment, subject).toList(), samples(experiment, against).toList(), figure);
  }

  /** The turns that count, by their entrants, in the order of the first round. */
  Map<String, List<Sample>> byEntrant(Experiment experiment) {
    return samples.stream()
        .filter(sample -> sample.experiment() == experiment && !sample.wasDisturbed())
        .collect(Collectors.groupingBy(Sample::entrant, LinkedHashMap::new, Collectors.toList()));
  }
}
