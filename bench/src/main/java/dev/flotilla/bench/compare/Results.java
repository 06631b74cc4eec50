package dev.flotilla.bench.compare;

import dev.flotilla.bench.compare.client.Trial.Cell;
import dev.flotilla.bench.compare.client.Trial.Measured;
import dev.flotilla.bench.compare.client.Trial.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.ToDoubleFunction;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The results of a run. The file has a header line, then one line appended per measurement, so an
 * aborted run keeps its results.
 */
public record Results(Head head, List<Entry> entries) {

  private static final JsonMapper JSON = JsonMapper.builder().build();

  /**
   * The run's environment and settings.
   *
   * @param date the start date, as in 2026-11-21
   * @param machine one line on processors and memory
   * @param java the JVM of every Java process
   * @param versions of the systems, by their names
   */
  public record Head(
      String date, String machine, String java, Map<String, String> versions, Settings settings) {}

  /**
   * One measurement of a system in a round.
   *
   * @param round from 1
   * @param system the system's name
   */
  public record Entry(int round, String system, Measured measured) {}

  static void begin(Path path, Head head) throws IOException {
    Path parent = path.toAbsolutePath().getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
    Files.writeString(path, JSON.writeValueAsString(head) + "\n");
  }

  static void add(Path path, Entry entry) throws IOException {
    Files.writeString(path, JSON.writeValueAsString(entry) + "\n", StandardOpenOption.APPEND);
  }

  /**
   * @throws IOException when the file is missing or malformed
   */
  static Results read(Path path) throws IOException {
    List<String> lines = Files.readAllLines(path);
    if (lines.isEmpty()) {
      throw new IOException(path + " is empty");
    }
    try {
      List<Entry> entries = new ArrayList<>();
      for (String line : lines.subList(1, lines.size())) {
        entries.add(JSON.readValue(line, Entry.class));
      }
      return new Results(JSON.readValue(lines.getFirst(), Head.class), entries);
    } catch (JacksonException e) {
      throw new IOException(path + " does not hold results: " + e.getOriginalMessage(), e);
    }
  }

  /** The numbers of outstanding operations that were measured, ascending. */
  List<Integer> outstanding() {
    return entries.stream()
        .map(entry -> entry.measured().cell().outstanding())
        .distinct()
        .sorted()
        .toList();
  }

  /** The median of a figure of one cell over all rounds; empty when it was not measured. */
  OptionalDouble median(String system, Cell cell, ToDoubleFunction<Measured> figure) {
    double[] sorted =
        entries.stream()
            .filter(entry -> entry.system().equals(system) && entry.measured().cell().equals(cell))
            .map(Entry::measured)
            .mapToDouble(figure)
            .sorted()
            .toArray();
    int count = sorted.length;
    return count == 0
        ? OptionalDouble.empty()
        : OptionalDouble.of((sorted[(count - 1) / 2] + sorted[count / 2]) / 2);
  }

  /** Operations that failed, over all rounds and cells of a system. */
  long failures(String system) {
    return entries.stream()
        .filter(entry -> entry.system().equals(system))
        .mapToLong(entry -> entry.measured().failures())
        .sum();
  }
}
