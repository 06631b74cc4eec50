package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.GrowthTrial.BACKUP_BESIDE_EXPORT;
import static dev.flotilla.bench.report.GrowthTrial.BACKUP_BESIDE_MOVE;
import static dev.flotilla.bench.report.GrowthTrial.BEFORE_MOVE;
import static dev.flotilla.bench.report.GrowthTrial.DURING_ARCHIVE;
import static dev.flotilla.bench.report.GrowthTrial.DURING_BACKUP;
import static dev.flotilla.bench.report.GrowthTrial.DURING_MOVE;
import static dev.flotilla.bench.report.GrowthTrial.EXPORT;
import static dev.flotilla.bench.report.GrowthTrial.IDLE;
import static dev.flotilla.bench.report.GrowthTrial.IDLE_ETCD;
import static dev.flotilla.bench.report.GrowthTrial.IDLE_MOVE;
import static dev.flotilla.bench.report.GrowthTrial.LIGHT;
import static dev.flotilla.bench.report.GrowthTrial.LIGHT_ETCD;
import static dev.flotilla.bench.report.GrowthTrial.MANY_GROUPS;
import static dev.flotilla.bench.report.GrowthTrial.ONE_GROUP;
import static dev.flotilla.bench.report.GrowthTrial.WITHOUT_ARCHIVE;
import static dev.flotilla.bench.report.GrowthTrial.WITHOUT_BACKUP;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * Renders a Markdown table that compares the results of {@code bench/run growth} with their
 * performance targets. That benchmark covers the cost of moves (slot migrations) and backups,
 * scaling with the number of groups, light load and warm-up time.
 *
 * <p>A {@link Sample} is the result of one trial (measured run). It is labelled with its experiment
 * (workload), subject (product) and variant (setup), and its details are additional metrics. A
 * {@link GrowthTrial} names one combination of these labels. A {@link Spread} is a metric's median
 * and range over the rounds. A {@code BACKUP_BESIDE_} trial is the backup whose speed is the
 * baseline for a move or an export.
 */
public final class GrowthPage {
  private static final ToDoubleFunction<Sample> RATE = Sample::perSecond;
  private static final ToDoubleFunction<Sample> P99 = Sample::p99Millis;

  private record Target(String text, Predicate<Spread> isMet) {}

  private static final Target NONE = new Target("–", _ -> true);

  private final StoredRun run;
  private final MarkdownText text = new MarkdownText();
  private boolean hasRows;

  private GrowthPage(StoredRun run) {
    this.run = run;
  }

  /**
   * Returns a table with a row for each target that was measured, or an empty string if none was.
   */
  public static String targets(StoredRun run) {
    GrowthPage page = new GrowthPage(run);
    page.addBackgroundWorkRows();
    page.addGroupRows();
    page.addLightLoadRows();
    page.addWarmUpRow();
    return page.text.toString();
  }

  private void addBackgroundWorkRows() {
    addRatioRow(
        "writes during a move, against before it", DURING_MOVE, BEFORE_MOVE, RATE, atLeast(0.8));
    addRatioRow("their p99, against before it", DURING_MOVE, BEFORE_MOVE, P99, atMost(2));
    List<Sample> longMoves =
        samples(DURING_MOVE).stream()
            .filter(move -> move.detail(GrowthTrial.ACTUAL_SECONDS_LEFT) > 0)
            .toList();
    addRow(
        "a move's estimated remaining time after ten seconds, against the actual time",
        longMoves,
        spread(
            longMoves,
            move ->
                move.detail(GrowthTrial.ESTIMATED_SECONDS_LEFT)
                    / move.detail(GrowthTrial.ACTUAL_SECONDS_LEFT)),
        new Target("0.5 to 2, always", all -> all.lowest() >= 0.5 && all.highest() <= 2));
    addRatioRow(
        "writes during a backup, against none", DURING_BACKUP, WITHOUT_BACKUP, RATE, atLeast(0.8));
    addRatioRow("their p99, against no backup", DURING_BACKUP, WITHOUT_BACKUP, P99, NONE);
    addRatioRow(
        "writes while the log is archived, against no archive",
        DURING_ARCHIVE,
        WITHOUT_ARCHIVE,
        RATE,
        atLeast(0.9));
    addRatioRow("their p99, against no archive", DURING_ARCHIVE, WITHOUT_ARCHIVE, P99, NONE);
    addRatioRow(
        "a move without load, bytes per second against a backup's",
        IDLE_MOVE,
        BACKUP_BESIDE_MOVE,
        RATE,
        atLeast(0.3));
    addRatioRow(
        "`export`, bytes per second against a backup's",
        EXPORT,
        BACKUP_BESIDE_EXPORT,
        RATE,
        atLeast(0.4));
  }

  private void addGroupRows() {
    addScalingRow(3, 2.7);
    addScalingRow(6, 5);
    addRatioRow(
        "writes with 128 groups on three nodes, against one group",
        MANY_GROUPS,
        ONE_GROUP,
        RATE,
        atLeast(0.6));
  }

  private void addScalingRow(int groups, double limit) {
    List<Sample> many = scalingSamples(groups);
    addRow(
        "writes to " + groups + " groups on dedicated nodes, against one",
        many,
        Spread.ofRatios(many, scalingSamples(1), RATE),
        atLeast(limit));
  }

  private void addLightLoadRows() {
    addRatioRow(
        "CPU time of three idle nodes and a balancer, against three members of etcd",
        IDLE,
        IDLE_ETCD,
        sample -> sample.detail(GrowthTrial.CPU_PERCENT),
        atMost(2));
    addRatioRow(
        "bytes written for one small write at a low rate, against etcd's",
        LIGHT,
        LIGHT_ETCD,
        Sample::writtenBytes,
        atMost(2));
    addRatioRow(
        "the same by the device's counters",
        LIGHT,
        LIGHT_ETCD,
        sample -> sample.detail(GrowthTrial.DEVICE_BYTES),
        atMost(2));
  }

  private void addWarmUpRow() {
    List<Sample> starts = samples(GrowthTrial.NEW);
    // A trial gives up if the new cluster has not reached 90% of a warm cluster's throughput by the
    // end of the warm-up time.
    boolean gaveUp =
        starts.stream().anyMatch(start -> start.detail(GrowthTrial.FULL_SPEED_NOT_REACHED) > 0);
    Target target = atMost(30);
    addRow(
        "seconds of load until a new cluster reaches 0.9 of its full speed"
            + (gaveUp ? ", at least" : ""),
        starts,
        spread(starts, start -> start.detail(GrowthTrial.SECONDS_TO_FULL_SPEED)),
        new Target(target.text, seconds -> !gaveUp && target.isMet.test(seconds)));
  }

  private void addRatioRow(
      String title,
      GrowthTrial measured,
      GrowthTrial baseline,
      ToDoubleFunction<Sample> metric,
      Target target) {
    addRow(
        title,
        samples(measured),
        Spread.ofRatios(samples(measured), samples(baseline), metric),
        target);
  }

  /**
   * Adds a row. Any failed request counts as missing the target, because failures are cheap and
   * have no recorded latency, which would flatter the result.
   */
  private void addRow(String title, List<Sample> samples, Optional<Spread> result, Target target) {
    if (result.isEmpty()) {
      return;
    }
    if (!hasRows) {
      text.paragraph("### Targets");
      text.table(1, "what", "result", "rounds", "target", "verdict");
      hasRows = true;
    }
    String verdict;
    if (target.equals(NONE)) {
      verdict = "–";
    } else if (samples.stream().anyMatch(sample -> sample.failures() > 0)) {
      verdict = "missed: requests failed";
    } else {
      verdict = target.isMet.test(result.get()) ? "met" : "missed";
    }
    text.row(title, result.get().text(), Integer.toString(samples.size()), target.text, verdict);
  }

  private static Optional<Spread> spread(List<Sample> samples, ToDoubleFunction<Sample> metric) {
    return Spread.of(samples.stream().mapToDouble(metric));
  }

  private List<Sample> samples(GrowthTrial kind) {
    return samples(kind.experiment, kind.subject, kind.title);
  }

  private List<Sample> scalingSamples(int groups) {
    return samples(Experiment.SCALING, Subject.FLOTILLA, GrowthTrial.scalingVariant(groups));
  }

  private List<Sample> samples(Experiment experiment, Subject subject, String variant) {
    return run.samples(experiment, subject)
        .filter(sample -> sample.variant().equals(variant))
        .toList();
  }

  private static Target atLeast(double limit) {
    return new Target("≥ " + formatLimit(limit), result -> result.median() >= limit);
  }

  private static Target atMost(double limit) {
    return new Target("≤ " + formatLimit(limit), result -> result.median() <= limit);
  }

  private static String formatLimit(double limit) {
    return BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString();
  }
}
