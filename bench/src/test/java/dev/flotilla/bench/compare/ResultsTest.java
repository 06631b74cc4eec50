package dev.flotilla.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.bench.compare.client.Trial.Cell;
import dev.flotilla.bench.compare.client.Trial.Measured;
import dev.flotilla.bench.compare.client.Trial.Settings;
import dev.flotilla.bench.load.Mix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResultsTest {

  private static final Cell CELL = new Cell("form", Mix.SET, 64);
  private static final Results.Head HEAD =
      new Results.Head(
          "2026-01-02",
          "2 cores",
          "a JVM",
          Map.of("ours", "1", "theirs", "2"),
          new Settings(3, 100, 128, 120, 30, 3, 10, "512m"));

  @TempDir private Path folder;

  @Test
  void theMedianIsTheMiddleValueOrTheMeanOfTheMiddleTwo() {
    assertThat(medianOf(1_000, 9_000, 2_000)).hasValue(200);
    assertThat(medianOf(1_000, 9_000, 2_000, 4_000)).hasValue(300);
    assertThat(medianOf()).isEmpty();
  }

  private static OptionalDouble medianOf(long... operations) {
    List<Results.Entry> entries = new ArrayList<>(List.of(entry(1, "theirs", 9)));
    for (long each : operations) {
      entries.add(entry(1, "ours", each));
    }
    return new Results(HEAD, entries).median("ours", CELL, Measured::operationsPerSecond);
  }

  @Test
  void theFileHoldsWhatWasMeasuredSoFar() throws IOException {
    Path file = folder.resolve("deep/results.jsonl");
    Results.begin(file, HEAD);
    assertThat(Results.read(file)).isEqualTo(new Results(HEAD, List.of()));
    Results.add(file, entry(1, "ours", 1_000));
    Results.add(file, entry(1, "theirs", 500));
    assertThat(Results.read(file))
        .isEqualTo(new Results(HEAD, List.of(entry(1, "ours", 1_000), entry(1, "theirs", 500))));
  }

  @Test
  void aFileOfAnotherKindIsRefusedByName() throws IOException {
    Path path = folder.resolve("odd.jsonl");
    Files.writeString(path, "not JSON\n");
    assertThatThrownBy(() -> Results.read(path))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("odd.jsonl");
  }

  private static Results.Entry entry(int round, String system, long operations) {
    return new Results.Entry(
        round, system, new Measured(CELL, operations, 10, 1, 2, 3, 4, 0, 5, 6));
  }
}
