package dev.flotilla.control.health;

import dev.flotilla.control.NodeReports;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.health.v1.HealthReport;
import dev.flotilla.proto.health.v1.LinkReport;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Computes the health scores of all nodes by outlier detection on the status reports from one poll
 * of all nodes.
 *
 * <p>Each metric has a limit, which is the larger of a fixed floor and a multiple of the other
 * nodes' median. A node is therefore not penalized for a problem that all nodes share, nor for
 * being the slowest of several fast nodes. A metric scores 100 up to half its limit, 50 at the
 * limit, and 0 at one and a half times the limit. A node's score is that of its worst metric.
 */
public final class Scores {
  /**
   * A node detects pauses of its process by timers that fire late. From this fraction of late
   * timers on, the process counts as pausing, which distorts the node's other latency metrics.
   */
  public static final double PAUSED_FRACTION_THRESHOLD = 0.3;

  private static final double MEDIAN_MULTIPLIER = 3;

  private static final Score NO_BALANCER =
      new Score(0, Symptom.SYMPTOM_NO_BALANCER, "no balancer reaches it, although other nodes do");

  private final NodeReports reports;

  private final LinkStatistics links;

  /** The metrics, in the order of {@link Symptom}. */
  private final List<Metric> metrics = new ArrayList<>();

  public Scores(NodeReports reports) {
    this.reports = reports;
    this.links = new LinkStatistics(reports);
    addMetric(
        Symptom.SYMPTOM_GC_PAUSES,
        0.25,
        fromReport(HealthReport::getGcShare),
        share -> "garbage collection pauses it " + percent(share) + " of the time");
    addMetric(
        Symptom.SYMPTOM_PROCESS_PAUSES,
        PAUSED_FRACTION_THRESHOLD,
        fromReport(HealthReport::getPausedShare),
        share -> "its process is paused or gets no CPU " + percent(share) + " of the time");
    addMetric(
        Symptom.SYMPTOM_PACKET_LOSS,
        0.01,
        status -> links.affectedFraction(status.getNode(), LinkReport::getLost),
        share -> "its network loses packets: " + percent(share) + " of its heartbeats are resent");
    addMetric(
        Symptom.SYMPTOM_SLOW_FSYNC,
        // An fsync that overlaps a process pause lasts as long as the pause. If most nodes pause,
        // chance decides which of them report such fsyncs, so a higher floor keeps their disks from
        // counting as slow.
        mostArePaused() ? 1_000_000 : 100_000,
        fromReport(HealthReport::getFsyncP99Micros)
            .andThen(p99 -> p99.filter(micros -> micros > 0)),
        micros -> "its disk is slow: one fsync in a hundred takes " + (long) micros / 1000 + " ms");
    addMetric(
        Symptom.SYMPTOM_LATE_HEARTBEATS,
        0.25,
        status -> links.affectedFraction(status.getNode(), LinkReport::getLate),
        share -> "it answers " + percent(share) + " of its heartbeats late");
    addMetric(
        Symptom.SYMPTOM_APPLY_LAG,
        2_000,
        Scores::applyLag,
        entries -> "it has " + (long) entries + " committed entries left to apply");
    // A utilization never exceeds the floor of 1, so this score stays at 50 or more. That is
    // intended: a node with a bad score loses its leaderships, which would only move the load to
    // another node.
    addMetric(
        Symptom.SYMPTOM_BUSY_LOOP,
        1,
        fromReport(HealthReport::getLoopUtilization),
        share -> "its loop is busy " + percent(share) + " of the time");
  }

  public Score of(int node) {
    if (links.isIsolatedFromBalancers(node)) {
      return NO_BALANCER;
    }
    if (!reports.hasResponded(node)) {
      return Score.UNRESPONSIVE;
    }
    List<Score> scores = metrics.stream().map(metric -> metric.score(node)).toList();
    Score worst = scores.stream().min(Comparator.comparingInt(Score::value)).orElseThrow();
    // A paused process also has slow fsyncs and late heartbeats, so the first bad metric is
    // reported as the root cause.
    Score cause = scores.stream().filter(Score::isBad).findFirst().orElse(worst);
    return new Score(worst.value(), cause.symptom(), cause.reason());
  }

  /** Returns whether the node responds to another node's heartbeats. */
  boolean isReachableByPeers(int node) {
    return links.isReachableByPeers(node);
  }

  private boolean mostArePaused() {
    long paused =
        reports.nodes().values().stream()
            .filter(status -> status.getHealth().getPausedShare() >= PAUSED_FRACTION_THRESHOLD)
            .count();
    return 2 * paused > reports.nodes().size();
  }

  private void addMetric(
      Symptom symptom,
      double floor,
      Function<NodeStatus, Optional<Double>> reading,
      DoubleFunction<String> reason) {
    Map<Integer, Double> values = new TreeMap<>();
    reports
        .nodes()
        .forEach((node, status) -> reading.apply(status).ifPresent(it -> values.put(node, it)));
    metrics.add(new Metric(symptom, floor, values, reason));
  }

  private static Function<NodeStatus, Optional<Double>> fromReport(
      ToDoubleFunction<HealthReport> field) {
    return status ->
        status.hasHealth()
            ? Optional.of(field.applyAsDouble(status.getHealth()))
            : Optional.empty();
  }

  private static Optional<Double> applyLag(NodeStatus status) {
    return status.getReplicasList().stream()
        .filter(it -> it.getRole() == Role.ROLE_LEADER || it.getRole() == Role.ROLE_FOLLOWER)
        .map(replica -> (double) Math.max(0, replica.getCommitIndex() - replica.getAppliedIndex()))
        .max(Double::compare);
  }

  private static String percent(double share) {
    return String.format(Locale.ROOT, "%.0f %%", 100 * share);
  }

  private static final class Metric {
    private final Symptom symptom;
    private final double floor;
    private final Map<Integer, Double> values;
    private final double[] ascending;
    private final DoubleFunction<String> reason;

    Metric(
        Symptom symptom, double floor, Map<Integer, Double> values, DoubleFunction<String> reason) {
      this.symptom = symptom;
      this.floor = floor;
      this.values = values;
      this.reason = reason;
      ascending = values.values().stream().mapToDouble(Double::doubleValue).sorted().toArray();
    }

    Score score(int node) {
      Double value = values.get(node);
      if (value == null || ascending.length < 2) {
        return Score.PERFECT;
      }
      double limit = Math.max(floor, MEDIAN_MULTIPLIER * medianWithout(value));
      int score = Math.clamp(Math.round(150 - 100 * value / limit), 0, 100);
      return score == 100 ? Score.PERFECT : new Score(score, symptom, reason.apply(value));
    }

    private double medianWithout(double own) {
      int skipped = Arrays.binarySearch(ascending, own);
      int others = ascending.length - 1;
      int lower = (others - 1) / 2;
      int upper = others / 2;
      return (ascending[lower < skipped ? lower : lower + 1]
              + ascending[upper < skipped ? upper : upper + 1])
          / 2;
    }
  }
}
