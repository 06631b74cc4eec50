package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.format;

import dev.flotilla.bench.report.LargeResult.Phase;
import dev.flotilla.bench.report.LargeResult.Setup;
import dev.flotilla.bench.report.LargeResult.Step;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/**
 * Renders the results of {@code bench/run large}, which measures one group at two data sizes, as
 * Markdown. A phase is one activity, such as loading or listing the keys, and a {@link Step} holds
 * its measurements at one size.
 */
public final class LargePage {
  private static final double MIB = 1 << 20;

  private LargePage() {}

  /** Returns a section with one run's setup, measurements and verdict. */
  public static String section(LargeResult result) {
    Setup setup = result.setup();
    MarkdownText text = new MarkdownText();
    text.paragraph("## %s", title(setup));
    text.paragraph(
        "Commit `%s`, %s, %s. The group has %d replicas, and values have %d bytes. Each cell has the figure at %,d keys, and then that at %,d.",
        setup.commit(),
        setup.date(),
        setup.machine(),
        setup.replicas(),
        setup.valueBytes(),
        setup.keys() / LargeResult.SIZE_FACTOR,
        setup.keys());
    // The first argument is the number of text columns, which precede the numeric ones.
    text.table(
        1,
        "phase",
        "time, s",
        "CPU time, s",
        "written, MiB",
        "peak node memory, MiB",
        "peak balancer memory, MiB");
    for (Phase phase : Phase.values()) {
      text.row(
          phase.label(),
          formatBothSizes(result, phase, "%,.1f", Step::seconds),
          formatBothSizes(result, phase, "%,.1f", Step::cpuSeconds),
          formatBothSizes(result, phase, "%,.0f", step -> step.writtenBytes() / MIB),
          formatBothSizes(result, phase, "%,.0f", step -> step.nodePeakBytes() / MIB),
          formatBothSizes(result, phase, "%,.0f", step -> step.balancerPeakBytes() / MIB));
    }
    text.paragraph(
        "The load's write amplification, with the Raft log, is %s. %s",
        formatBothSizes(result, Phase.LOAD, "%.1f", step -> amplification(setup, step)),
        verdict(result));
    return text.toString();
  }

  /**
   * Returns the write amplification: the bytes that one replica writes per byte of keys and values.
   */
  private static double amplification(Setup setup, Step step) {
    return step.writtenBytes()
        / (setup.dataBytes() * (double) step.keys() / setup.keys())
        / setup.replicas();
  }

  /** Returns the heading. A hard cap means that a cgroup enforced the memory limit. */
  private static String title(Setup setup) {
    return format(
        "%,d keys with `memory` at %,d MiB%s",
        setup.keys(), setup.memoryMib(), setup.hardCap() ? ", under a hard cap" : "");
  }

  static String verdict(LargeResult result) {
    List<String> violations = result.violations();
    String aim =
        "The target is that no process exceeds its memory, and that ten times the keys take at most ten times the CPU time. ";
    return aim
        + (violations.isEmpty()
            ? "This run meets it."
            : "This run misses it: " + String.join("; ", violations) + ".");
  }

  private static String formatBothSizes(
      LargeResult result, Phase phase, String format, ToDoubleFunction<Step> metric) {
    return cell(result.atTenth(phase), format, metric)
        + " → "
        + cell(result.atFullSize(phase), format, metric);
  }

  private static String cell(Optional<Step> step, String format, ToDoubleFunction<Step> metric) {
    return step.map(found -> format(format, metric.applyAsDouble(found))).orElse("–");
  }
}
