package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;

/** Each process's use of each {@link Resource} after every round. */
final class UsageHistory {
  private final List<Map<String, Map<Resource, Double>>> rounds = new ArrayList<>();

  /** Adds a round's figures by process. A resource need not be measured in every round. */
  void add(Map<String, Map<Resource, Double>> usage) {
    rounds.add(usage);
  }

  void assertLevelsOff() {
    List<String> growing = new ArrayList<>();
    for (String process : rounds.getLast().keySet()) {
      for (Resource resource : Resource.values()) {
        double limit = resource.limitAfter(meanOfQuarter(3, process, resource));
        double last = meanOfQuarter(4, process, resource);
        if (last > limit) {
          growing.add(
              "%s: %.1f %s, limit %.1f".formatted(process, last, resource.heading(), limit));
        }
      }
    }
    assertThat(growing).as("means of the last quarter that exceed their limit").isEmpty();
  }

  String latestTable() {
    return table(
        (process, resource) -> "%.0f".formatted(figures(rounds, process, resource).getLast()));
  }

  String quartersTable() {
    return table((process, resource) ->
        "%.0f -> %.0f"
            .formatted(meanOfQuarter(3, process, resource), meanOfQuarter(4, process, resource)));
  }

  private String table(BiFunction<String, Resource, String> cell) {
    StringBuilder table = new StringBuilder("%-10s".formatted("process"));
    for (Resource resource : Resource.values()) {
      table.append("%15s".formatted(resource.heading()));
    }
    for (String process : rounds.getLast().keySet()) {
      table.append("%n%-10s".formatted(process));
      for (Resource resource : Resource.values()) {
        table.append("%15s".formatted(cell.apply(process, resource)));
      }
    }
    return table.append('\n').toString();
  }

  private double meanOfQuarter(int quarter, String process, Resource resource) {
    var part = rounds.subList(rounds.size() * (quarter - 1) / 4, rounds.size() * quarter / 4);
    return figures(part, process, resource).stream()
        .mapToDouble(Double::doubleValue)
        .average()
        .orElseThrow();
  }

  private static List<Double> figures(
      List<Map<String, Map<Resource, Double>>> rounds, String process, Resource resource) {
    return rounds.stream()
        .map(round -> round.get(process).get(resource))
        .filter(Objects::nonNull)
        .toList();
  }
}
