package dev.flotilla.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.history.Anomaly.Kind;
import dev.flotilla.history.PrecedenceGraph.Edge;
import dev.flotilla.history.PrecedenceGraph.Reason;
import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.SerializabilityChecker.Report;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SerializabilityCheckerTest {
  private final TransactionRecorder recorder = new TransactionRecorder(() -> 0);

  private static Read read(String key, String... elements) {
    return new Read(key, List.of(elements));
  }

  private TransactionRecorder.PendingTransaction begin(Access... steps) {
    return recorder.begin(List.of(steps));
  }

  private List<Kind> kinds() {
    return SerializabilityChecker.check(recorder.history()).anomalies().stream()
        .map(Anomaly::kind)
        .toList();
  }

  @Test
  void agreesWithTryingEveryOrderOnThousandsOfSmallHistories() {
    Set<Kind> met = EnumSet.noneOf(Kind.class);
    int illegal = 0;
    for (int seed = 0; seed < 8_000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      List<RecordedTransaction> history =
          SerialOrders.legal(random, random.nextInt(2, 7), random.nextInt(1, 4), 1 << (seed % 7));
      int mutations = random.nextInt(4);
      for (int i = 0; i < mutations; i++) {
        SerialOrders.mutate(random, history);
      }
      boolean legal = SerialOrders.isLegal(history);
      Report report = SerializabilityChecker.check(history);
      assertThat(report.passed()).as("seed %d: %s%n%s", seed, report, history).isEqualTo(legal);
      assertThat(legal || mutations > 0).isTrue();
      report.anomalies().forEach(anomaly -> met.add(anomaly.kind()));
      illegal += legal ? 0 : 1;
    }
    assertThat(illegal).isBetween(2_000, 6_000);
    assertThat(met).containsExactly(Kind.values());
  }

  @Test
  void theCycleIsAsShortAsAnyInRandomGraphs() {
    int longCycles = 0;
    for (int seed = 0; seed < 1_000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int size = random.nextInt(3, 12);
      PrecedenceGraph graph = new PrecedenceGraph(size);
      int[][] distance = new int[size][size];
      Arrays.stream(distance).forEach(row -> Arrays.fill(row, 99));
      for (int left = size + random.nextInt(size); left > 0; left--) {
        int from = random.nextInt(size);
        int to = (from + random.nextInt(1, size)) % size;
        int via = random.nextBoolean() ? from : graph.addJunction();
        graph.add(from, via, Reason.REAL_TIME, "");
        graph.add(via, to, Reason.REAL_TIME, "");
        distance[from][to] = 1;
      }
      List<Edge> cycle = graph.shortestCycle();
      for (int i = 0; i < cycle.size(); i++) {
        assertThat(distance[cycle.get(i).from()][cycle.get(i).to()]).isOne();
        assertThat(cycle.get(i).to()).isEqualTo(cycle.get((i + 1) % cycle.size()).from());
      }
      assertThat(cycle).as("seed %d", seed).hasSize(shortestByFloydWarshall(distance) % 99);
      longCycles += cycle.size() > 2 ? 1 : 0;
    }
    assertThat(longCycles).isGreaterThan(50);
  }

  private static int shortestByFloydWarshall(int[][] distance) {
    int shortest = 99;
    for (int via = 0; via < distance.length; via++) {
      for (int from = 0; from < distance.length; from++) {
        for (int to = 0; to < distance.length; to++) {
          distance[from][to] =
              Math.min(distance[from][to], distance[from][via] + distance[via][to]);
        }
        shortest = Math.min(shortest, distance[from][from]);
      }
    }
    return shortest;
  }

  @Test
  void explainsWriteSkew() {
    var one = begin(read("y"), new Append("x", "a"));
    var other = begin(read("x"), new Append("y", "b"));
    one.committed();
    other.committed();
    assertThat(SerializabilityChecker.check(recorder.history()))
        .hasToString(
            """
            CYCLE: each must come before the next
              T1 read y without the append of T2
              T2 read x without the append of T1
                T1, 0.000 to 0.000, committed: read y = [], append a to x
                T2, 0.000 to 0.000, committed: read x = [], append b to y\
            """);
  }

  @Test
  void anInDoubtTransactionCountsAsCommittedOnceAnyWriteIsObserved() {
    var doubtful = begin(new Append("x", "a"), new Append("y", "a"));
    doubtful.attemptInDoubt();
    doubtful.refused();
    begin(read("x"), read("y")).committed();
    begin(read("x", "a")).committed();
    assertThat(kinds()).isEmpty();
    begin().committed(List.of(read("y")));
    assertThat(kinds()).containsExactly(Kind.CYCLE);
  }

  @Test
  void namesElementsThatAreDoubledLostOrRefused() {
    begin(new Append("x", "twice")).committed();
    begin(new Append("x", "lost")).committed();
    begin(new Append("y", "refused")).refused();
    begin(read("x", "twice", "twice"), read("y", "refused")).committed();
    assertThat(SerializabilityChecker.check(recorder.history()).toString())
        .contains(
            "DOUBLED: x has twice twice", "LOST: x lacks lost", "FROM_REFUSED: y has refused");
  }

  @Test
  void aTransactionMustSeeItsOwnWrites() {
    begin(new Append("x", "a"), read("x")).committed();
    assertThat(kinds()).containsExactly(Kind.OWN_WRITES);
  }

  @Test
  void refusesAHistoryThatProvesNothing() {
    begin(new Append("x", "a"));
    begin(new Append("x", "a"));
    assertThatThrownBy(this::kinds).hasMessage("x is given a twice");
  }
}
