package dev.flotilla.bench.report;

import java.util.ArrayList;
import java.util.List;

/**
 * The number of rounds of a benchmark run. A page calls all its figures medians of these rounds, so
 * a figure with fewer runs, or with failed requests, needs a remark.
 */
record Rounds(int count) {
  static Rounds of(StoredRun run) {
    return new Rounds(run.samples().stream().mapToInt(Sample::round).max().orElse(0));
  }

  static String runs(int count) {
    return count == 1 ? "one run" : count + " runs";
  }

  static long failures(List<Sample> samples) {
    return samples.stream().mapToLong(Sample::failures).sum();
  }

  /** Returns what a figure without a remark is. */
  String basis() {
    return count == 1 ? "one run" : "medians of " + count + " rounds";
  }

  /** Returns the remarks that follow a figure in a table, or an empty string. */
  String afterCell(List<Sample> samples) {
    String remarks = remarks(samples.size(), failures(samples));
    return remarks.isEmpty() ? "" : ", " + remarks;
  }

  /** Returns the remarks that follow a figure in a sentence, or an empty string. */
  String inBrackets(int runs, long failures) {
    String remarks = remarks(runs, failures);
    return remarks.isEmpty() ? "" : " (" + remarks + ")";
  }

  private String remarks(int runs, long failures) {
    List<String> remarks = new ArrayList<>();
    if (runs < count) {
      remarks.add(runs(runs));
    }
    if (failures > 0) {
      remarks.add(MarkdownText.format("%,d failed", failures));
    }
    return String.join(", ", remarks);
  }
}
