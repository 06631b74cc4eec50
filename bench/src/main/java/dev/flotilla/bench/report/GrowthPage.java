package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.GrowthTurn.BACKUP_BESIDE_EXPORT;
import static dev.flotilla.bench.report.GrowthTurn.BACKUP_BESIDE_MOVE;
import static dev.flotilla.bench.report.GrowthTurn.BEFORE_MOVE;
import static dev.flotilla.bench.report.GrowthTurn.DURING_ARCHIVE;
import static dev.flotilla.bench.report.GrowthTurn.DURING_BACKUP;
import static dev.flotilla.bench.report.GrowthTurn.DURING_MOVE;
import static dev.flotilla.bench.report.GrowthTurn.EXPORT;
import static dev.flotilla.bench.report.GrowthTurn.IDLE;
import static dev.flotilla.bench.report.GrowthTurn.IDLE_ETCD;
import static dev.flotilla.bench.report.GrowthTurn.IDLE_MOVE;
import static dev.flotilla.bench.report.GrowthTurn.LIGHT;
import static dev.flotilla.bench.report.GrowthTurn.LIGHT_ETCD;
import static dev.flotilla.bench.report.GrowthTurn.MANY_GROUPS;
import static dev.flotilla.bench.report.GrowthTurn.ONE_GROUP;
import static dev.flotilla.bench.report.GrowthTurn.WITHOUT_ARCHIVE;
import static dev.flotilla.bench.report.GrowthTurn.WITHOUT_BACKUP;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * Renders a Markdown table that compares the results of {@code bench/run growth} with their
 * performance targets. That benchmark covers the cost of moves (slot migrations) and backups,
 * scaling with the number of groups, light load and warm-up time.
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
    page.backgroundWork();
    page.groups();
    page.lightLoad();
    page.start();
    return page.text.toString();
  }

  private void backgroundWork() {
    ratio("writes during a move, against before it", DURING_MOVE, BEFORE_MOVE, RATE, atLeast(0.8));
    ratio("their p99, against before it", DURING_MOVE, BEFORE_MOVE, P99, atMost(2));
    List<Sample> longMoves =
        turns(DURING_MOVE).stream().filter(move -> move.detail(GrowthTurn.LEFT) > 0).toList();
    row(
        "the time that a move announces after ten seconds, against the time that is left",
        longMoves,
        spread(longMoves, move -> move.detail(GrowthTurn.ANNOUNCED) / move.detail(GrowthTurn.LEFT)),
        new Target("0.5 to 2, always", all -> all.lowest() >= 0.5 && all.highest() <= 2));
    ratio(
        "writes during a backup, against none", DURING_BACKUP, WITHOUT_BACKUP, RATE, atLeast(0.8));
    ratio("their p99, against no backup", DURING_BACKUP, WITHOUT_BACKUP, P99, NONE);
    ratio(
        "writes while the log is archived, against no archive",
        DURING_ARCHIVE,
        WITHOUT_ARCHIVE,
        RATE,
        atLeast(0.9));
    ratio("their p99, against no archive", DURING_ARCHIVE, WITHOUT_ARCHIVE, P99, NONE);
    ratio(
        "a move without load, bytes a second against a backup's",
        IDLE_MOVE,
        BACKUP_BESIDE_MOVE,
        RATE,
        atLeast(0.3));
    ratio(
        "`export`, bytes a second against a backup's",
        EXPORT,
        BACKUP_BESIDE_EXPORT,
        RATE,
        atLeast(0.4));
  }

  private void groups() {
    scaling(3, 2.7);
    scaling(6, 5);
    ratio(
        "writes with 128 groups on three nodes, against one group",
        MANY_GROUPS,
        ONE_GROUP,
        RATE,
        atLeast(0.6));
  }

  private void scaling(int groups, double limit) {
    List<Sample> many = scalingTurns(groups);
    row(
        "writes to " + groups + " groups on nodes of their own, against one",
        many,
        Spread.ofRatios(many, scalingTurns(1), RATE),
        atLeast(limit));
  }

  private void lightLoad() {
    ratio(
        "processor time of three idle nodes and a balancer, against three members of etcd",
        IDLE,
        IDLE_ETCD,
        sample -> sample.detail(GrowthTurn.CORE),
        atMost(2));
    ratio(
        "bytes written for one small write at a low rate, against etcd's",
        LIGHT,
        LIGHT_ETCD,
        Sample::writtenBytes,
        atMost(2));
    ratio(
        "the same by the device's counters",
        LIGHT,
        LIGHT_ETCD,
        sample -> sample.detail(GrowthTurn.DEVICE_BYTES),
        atMost(2));
  }

  private void start() {
    List<Sample> starts = turns(GrowthTurn.NEW);
    boolean gaveUp = starts.stream().anyMatch(start -> start.detail(GrowthTurn.GAVE_UP) > 0);
    Target target = atMost(30);
    row(
        "seconds of load until a new cluster has 0.9 of its full speed"
            + (gaveUp ? ", at least" : ""),
        starts,
        spread(starts, start -> start.detail(GrowthTurn.TO_FULL_SPEED)),
        new Target(target.text, seconds -> !gaveUp && target.isMet.test(seconds)));
  }

  private void ratio(
      String what,
      GrowthTurn ours,
      GrowthTurn against,
      ToDoubleFunction<Sample> figure,
      Target target) {
    row(what, turns(ours), Spread.ofRatios(turns(ours), turns(against), figure), target);
  }

  /**
   * Adds a row. Any failed request counts as missing the target, because failures are cheap and
   * have no recorded latency, which would flatter the result.
   */
  private void row(String what, List<Sample> turns, Optional<Spread> result, Target target) {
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
    } else if (turns.stream().anyMatch(turn -> turn.failures() > 0)) {
      verdict = "missed: requests failed";
    } else {
      verdict = target.isMet.test(result.get()) ? "met" : "missed";
    }
    text.row(what, result.get().text(), Integer.toString(turns.size()), target.text, verdict);
  }

  private static Optional<Spread> spread(List<Sample> turns, ToDoubleFunction<Sample> figure) {
    return Spread.of(turns.stream().mapToDouble(figure));
  }

  private List<Sample> turns(GrowthTurn kind) {
    return turns(kind.experiment, kind.subject, kind.title);
  }

  private List<Sample> scalingTurns(int groups) {
    return turns(Experiment.SCALING, Subject.FLOTILLA, GrowthTurn.loadedGroups(groups));
  }

  private List<Sample> turns(Experiment experiment, Subject subject, String variant) {
    return run.samples(experiment, subject).filter(turn -> turn.variant().equals(variant)).toList();
  }

  private static Target atLeast(double limit) {
    return new Target("≥ " + plain(limit), result -> result.median() >= limit);
  }

  private static Target atMost(double limit) {
    return new Target("≤ " + plain(limit), result -> result.median() <= limit);
  }

  private static String plain(double limit) {
    return BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString();
  }
}
