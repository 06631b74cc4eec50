package dev.flotilla.control.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.health.NodeHealth;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.control.v1.NodeState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The planner alone, on random clusters and on a large one. */
class PlannerConvergenceTest {
  private static final String[] ZONES = {"a", "b", "c", "d"};

  /**
   * The maximum age of a report, in rounds. The health monitor omits a node whose status is older.
   */
  private static final int MAX_LATE_ROUNDS = 3;

  private final ModelCluster cluster = new ModelCluster();

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("flotilla.planner.seeds", 20));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void withLateReportsARandomClusterReachesAFixedPointAndNoStepIsUndone(long seed) {
    Random random = new Random(seed);
    int zones = randomCluster(random);
    List<NodeReports> past = new ArrayList<>();
    SortedMap<Integer, Integer> heard = new TreeMap<>();
    int quietRounds = 0;
    for (int round = 0; quietRounds <= 2 * MAX_LATE_ROUNDS; round++) {
      assertThat(round).as(() -> "rounds; left: " + cluster.steps()).isLessThan(1_000);
      past.add(cluster.reports());
      NodeReports late = late(past, heard, random);
      Plan plan = cluster.plan(late);
      cluster.endTransfers(late);
      cluster.start(plan);
      assertBrakesHold(plan);
      for (ModelCluster.Group group : cluster.groups.values()) {
        if (random.nextBoolean()) {
          int live = cluster.liveVoters(group).size();
          cluster.finish(group);
          assertThat(cluster.liveVoters(group)).hasSizeGreaterThanOrEqualTo(live);
        }
      }
      // Reports are late by seconds, and the cooldown lasts minutes.
      cluster.nowMillis += 60_000;
      quietRounds = plan.isEmpty() ? quietRounds + 1 : 0;
    }

    assertNoStepIsUndone();
    for (ModelCluster.Group group : cluster.groups.values()) {
      assertThat(cluster.replicas().keySet()).containsAll(group.voters);
      if (zones >= 3) {
        assertThat(group.voters).map(id -> cluster.node(id).spec.getZone()).doesNotHaveDuplicates();
      }
    }
    if (zones == 0) {
      assertThat(ModelCluster.spread(cluster.replicas())).isLessThanOrEqualTo(1);
    }
  }

  /** Builds a random cluster and returns its number of zones, or 0 if the nodes have no zones. */
  private int randomCluster(Random random) {
    int zones = new int[] {0, 0, 2, 3, 4}[random.nextInt(5)];
    int old = 8 + random.nextInt(5);
    for (int node = 0, all = old + random.nextInt(6); node < all; node++) {
      cluster.addNodes(zones == 0 ? "" : ZONES[node % zones]);
    }
    List<Integer> ids = new ArrayList<>(cluster.nodes.headMap(old + 1).keySet());
    for (int groups = 2 + random.nextInt(24); groups > 0; groups--) {
      Collections.shuffle(ids, random);
      cluster.addGroup(ids.subList(0, 3).toArray(Integer[]::new));
    }
    // Nodes 1 and 2 are in different zones, so no zone loses all its nodes.
    if (random.nextBoolean()) {
      cluster.fail(NodeHealth.DEAD, 1);
    }
    if (random.nextBoolean()) {
      cluster.node(2).spec.setState(NodeState.NODE_STATE_DRAINING);
    }
    return zones;
  }

  /** Each node's report may be some rounds old, but is never older than the one before. */
  private static NodeReports late(
      List<NodeReports> past, SortedMap<Integer, Integer> heard, Random random) {
    SortedMap<Integer, NodeStatus> reports = new TreeMap<>();
    for (int node : past.getLast().nodes().keySet()) {
      int round = Math.max(0, past.size() - 1 - random.nextInt(MAX_LATE_ROUNDS + 1));
      reports.put(node, past.get(heard.merge(node, round, Math::max)).nodes().get(node));
    }
    return new NodeReports(reports);
  }

  private static void assertBrakesHold(Plan plan) {
    List<PlanStep> moves = new ArrayList<>(plan.running());
    moves.addAll(plan.startableSteps());
    moves.removeIf(step -> !step.rule().movesReplica());
    assertThat(moves).map(PlanStep::group).doesNotHaveDuplicates();
    assertThat(moves).map(PlanStep::to).doesNotHaveDuplicates();
  }

  /** No replica, and no leadership, goes back the way that it came. */
  private void assertNoStepIsUndone() {
    Set<List<Object>> taken = new HashSet<>();
    for (PlanStep step : cluster.history) {
      boolean leader = step.rule().movesLeader();
      assertThat(taken)
          .as(() -> step + " in " + cluster.history.stream().map(ModelCluster::text).toList())
          .doesNotContain(List.of(leader, step.group(), step.to(), step.from()));
      taken.add(List.of(leader, step.group(), step.from(), step.to()));
    }
  }

  /** {@code PlannerBenchmark} measures the time of a plan at this size. */
  @Test
  @Tag("slow")
  void aThousandNodesAreBalancedWithLittleMoreThanTheFewestMoves() {
    Random random = new Random(1);
    for (int node = 0; node < 1_000; node++) {
      cluster.addNodes(ZONES[node % 3]);
    }
    // The groups are on random nodes among the first 900, with one voter in each zone.
    for (int group = 0; group < 4_096; group++) {
      List<Integer> voters = new ArrayList<>();
      for (int zone = 1; zone <= 3; zone++) {
        voters.add(3 * random.nextInt(300) + zone);
      }
      Collections.shuffle(voters, random);
      cluster.addGroup(voters.toArray(Integer[]::new));
    }
    long fewestReplicas = fewestMoves(cluster.replicas());
    long fewestLeaders = fewestMoves(cluster.leaders());

    assertThat(cluster.set("max-moves", "1000").settle().isEmpty()).isTrue();

    long replicas = cluster.history.stream().filter(step -> step.rule().movesReplica()).count();
    long leaders = cluster.history.size() - replicas;
    System.out.printf(
        "replicas: %s moves, at least %s; leaders: %s transfers, at least %s%n",
        replicas, fewestReplicas, leaders, fewestLeaders);
    assertThat(ModelCluster.spread(cluster.replicas())).isLessThanOrEqualTo(1);
    assertThat(ModelCluster.spread(cluster.leaders())).isLessThanOrEqualTo(1);
    assertThat(replicas).isLessThanOrEqualTo(fewestReplicas * 12 / 10);
    assertThat(replicas + leaders).isLessThanOrEqualTo((fewestReplicas + fewestLeaders) * 12 / 10);
  }

  /** A lower bound: what the fullest nodes must give, or the emptiest must get. */
  private static long fewestMoves(Map<Integer, Integer> counts) {
    int total = counts.values().stream().mapToInt(count -> count).sum();
    int low = total / counts.size();
    int high = Math.ceilDiv(total, counts.size());
    return Math.max(
        counts.values().stream().mapToLong(count -> Math.max(0, low - count)).sum(),
        counts.values().stream().mapToLong(count -> Math.max(0, count - high)).sum());
  }
}
