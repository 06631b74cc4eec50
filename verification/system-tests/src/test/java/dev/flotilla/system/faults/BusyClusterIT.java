package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.health.HealthSummary;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.system.cluster.SuiteAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a cluster whose nodes are all equally slow replaces no replica and moves no leader
 * back and forth. A fourth node makes a replacement possible.
 *
 * <p>{@code -Dflotilla.busy.minutes=60} runs the load for that long and the slow nodes for two
 * minutes, with the default settings. Otherwise both take seconds, with shorter timeouts.
 */
@EnabledOnOs(OS.LINUX)
@TestMethodOrder(MethodOrderer.MethodName.class)
@Timeout(value = 1, unit = TimeUnit.DAYS)
final class BusyClusterIT {
  private static final int MINUTES = Integer.getInteger("flotilla.busy.minutes", 0);
  private static final Duration SHORT = Duration.ofSeconds(10);
  private static final Duration POLL = Duration.ofSeconds(2);
  private static final int POLLS_PER_LINE = 30;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path directory;

  private static WatchedCluster cluster;

  /** The initial replica status, by group name. */
  private static final Map<String, ReplicaStatus> FIRST = new TreeMap<>();

  @BeforeAll
  static void start() throws IOException {
    System.out.println("logs: " + directory);
    // With meta on the nodes of g1 the replicas are even, so the planner has none to move.
    List<String> groups = List.of("n1, n2, n3", "n1, n2, n4", "n1, n3, n4", "n2, n3, n4");
    cluster = WatchedCluster.start(directory, 4, groups);
    assertThat(cluster.logged("event=node-started")).as("the logs can be read").hasSize(4);
    if (MINUTES == 0) {
      cluster.set(Map.of("degraded-after", "6s", "dead-after", "6s"));
    }
    SuiteAdmin.replicas(cluster.view(cluster.ids()))
        .forEach(replica -> FIRST.put(replica.getGroupName(), replica));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void fullLoadOnBusyCoresChangesNothing(TestReporter reporter) throws Exception {
    try (TimedWriters writers = new TimedWriters(cluster.balancerAddress(), 32, Duration.ZERO)) {
      watch(reporter, writers, MINUTES == 0 ? SHORT : Duration.ofMinutes(MINUTES));
    }
  }

  @Test
  void nodesThatAreAllEquallySlowChangeNothing(TestReporter reporter) throws Exception {
    try (PeriodicStop _ = new PeriodicStop(cluster.ids().stream().map(cluster::node).toList());
        TimedWriters writers = new TimedWriters(cluster.balancerAddress(), 4, Duration.ZERO)) {
      watch(reporter, writers, MINUTES == 0 ? SHORT : Duration.ofMinutes(2));
      // A stopped node may miss one request for its status.
      for (int id : cluster.ids()) {
        Awaitility.await("node " + id + " has noticed")
            .atMost(Duration.ofMinutes(1))
            .until(() ->
                cluster.view(cluster.ids()).nodes().stream()
                    .anyMatch(node ->
                        node.id() == id && node.status().getHealth().getPausedShare() > 0.2));
      }
    }
  }

  private static void watch(TestReporter reporter, TimedWriters writers, Duration time)
      throws InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    Map<Integer, HealthSummary> worst = new TreeMap<>();
    BinaryOperator<HealthSummary> lower =
        BinaryOperator.minBy(Comparator.comparingInt(HealthSummary::score));
    boolean isLast = false;
    for (int poll = 1; !isLast; poll++) {
      Thread.sleep(POLL);
      isLast = System.nanoTime() - end >= 0;
      List<String> done = cluster.logged("rule=leaders result=done");
      ClusterView view = cluster.view(cluster.ids());
      view.health().forEach((node, health) -> worst.merge(node, health, lower));
      String steps = assertNothingChanged(view, done);
      if (isLast || poll % POLLS_PER_LINE == 0) {
        TimedWriters.Sample sample = writers.take();
        reporter.publishEntry(
            "%tT %s; %s; lowest scores %s"
                .formatted(
                    LocalTime.now(ZoneOffset.UTC),
                    sample,
                    steps,
                    worst.values().stream()
                        .map(it -> (it.score() + " " + it.reason()).strip())
                        .toList()));
        assertThat(sample.writes()).isPositive();
        worst.clear();
      }
    }
  }

  /**
   * Checks that placement is stable, and returns a summary of the events so far.
   *
   * @param steps the leader transfers completed before the view was taken, so that its terms
   *     include them
   */
  private static String assertNothingChanged(ClusterView view, List<String> steps) {
    List<String> marks = cluster.logged("event=node-health");
    assertThat(marks).noneMatch(line -> line.matches(".*state=(degraded|dead).*"));
    assertThat(SuiteAdmin.replicas(view))
        .allSatisfy(replica -> {
          ReplicaStatus first = FIRST.get(replica.getGroupName());
          assertThat(replica.getVotersList()).isEqualTo(first.getVotersList());
          assertThat(replica.getLearnersList()).isEmpty();
        });
    assertThat(cluster.logged("event=placement-step"))
        .allMatch(line -> line.contains("rule=leaders "));
    long elections = 0;
    // The newest term may be known only to nodes that have not answered. The counts only grow, so
    // the next poll makes up for this one.
    boolean allAnswered = view.nodes().stream().allMatch(ClusterView.Node::answers);
    for (ClusterView.Group group : view.groups()) {
      // Leaders are evened out once at the start, and may be again after each election.
      long moved =
          steps.stream().filter(line -> line.contains(" of " + group.name() + " ")).count();
      long terms = group.term() - FIRST.get(group.name()).getTerm();
      if (allAnswered) {
        assertThat(moved)
            .as("moves of a leader: %s", steps)
            .isLessThanOrEqualTo(1 + Math.max(0, terms - moved));
      }
      elections += Math.max(0, terms - moved);
    }
    return "%d steps, %d elections, %d changes of suspicion"
        .formatted(steps.size(), elections, marks.size());
  }
}
