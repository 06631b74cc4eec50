package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.formatNumber;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** The published figures of {@code bench/run bystander}. A sample's variant is the maintenance. */
public final class BystanderPage {
  /** The variant of the samples without maintenance. */
  public static final String NO_MAINTENANCE = "nothing else";

  private BystanderPage() {}

  static void briefTable(MarkdownText text, StoredRun run) {
    List<Subject> systems = systems(run);
    if (systems.isEmpty()) {
      return;
    }
    Rounds rounds = Rounds.of(run);
    List<String> titles = systems.stream().map(Subject::title).toList();
    text.table(1, SampleTables.cells(List.of("p99, ms (" + rounds.basis() + ")"), titles));
    for (String work : kindsOfWork(run)) {
      List<String> figures =
          systems.stream().map(system -> cell(samples(run, system, work), rounds)).toList();
      text.row(SampleTables.cells(List.of(work), figures));
    }
  }

  private static String cell(List<Sample> samples, Rounds rounds) {
    return samples.isEmpty() ? "–" : formatNumber(p99(samples)) + rounds.afterCell(samples);
  }

  /** Adds the README's paragraph. */
  static void sentence(MarkdownText text, StoredRun run, String link) {
    List<String> disturbed = highestP99s(run, work -> !work.equals(NO_MAINTENANCE));
    List<String> undisturbed = highestP99s(run, NO_MAINTENANCE::equals);
    if (!disturbed.isEmpty()) {
      text.paragraph(
          "During [maintenance](%s) (%s), a small application's highest p99 was %s.%s",
          link,
          Rounds.of(run).basis(),
          MarkdownText.enumerate(disturbed),
          undisturbed.isEmpty()
              ? ""
              : " Without maintenance, it was " + MarkdownText.enumerate(undisturbed) + ".");
    }
  }

  /**
   * Returns a phrase for each system. It counts the system's failures during all included work,
   * because requests that fail quickly do not raise the p99.
   */
  private static List<String> highestP99s(StoredRun run, Predicate<String> includesWork) {
    Rounds rounds = Rounds.of(run);
    List<String> figures = new ArrayList<>();
    for (Subject system : systems(run)) {
      List<List<Sample>> cells =
          kindsOfWork(run).stream()
              .filter(includesWork)
              .map(work -> samples(run, system, work))
              .filter(samples -> !samples.isEmpty())
              .toList();
      if (!cells.isEmpty()) {
        List<Sample> worst = Collections.max(cells, Comparator.comparingDouble(BystanderPage::p99));
        long failures = cells.stream().mapToLong(Rounds::failures).sum();
        String remarks = rounds.inBrackets(worst.size(), failures);
        figures.add(formatNumber(p99(worst)) + " ms with " + system.title() + remarks);
      }
    }
    return figures;
  }

  private static double p99(List<Sample> samples) {
    return Spread.of(samples, Sample::p99Millis).median();
  }

  private static List<Subject> systems(StoredRun run) {
    return run.samples().stream().map(Sample::subject).distinct().sorted().toList();
  }

  private static List<String> kindsOfWork(StoredRun run) {
    return run.samples().stream().map(Sample::variant).distinct().toList();
  }

  private static List<Sample> samples(StoredRun run, Subject system, String work) {
    return run.samples(Experiment.BYSTANDER, system)
        .filter(sample -> sample.variant().equals(work))
        .toList();
  }
}
