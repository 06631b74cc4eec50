package dev.flotilla.control.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.control.move.MoveOptions;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.planner.PlanStep;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.client.v1.GroupLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The planner's steps as the driver records, carries out and reports them. */
class PlacementDriverTest {
  private static final ChangeOptions NOW = ChangeOptions.DEFAULT;
  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final Duration A_MOMENT = Duration.ofSeconds(5);
  private static final long GIB = 1L << 30;

  private final FakeCluster cluster = new FakeCluster(2, 6);
  private final List<String> heard = new ArrayList<>();

  private final PlacementListener listener =
      new PlacementListener() {
        @Override
        public void onStepStarted(PlanStep step, ClusterState state) {
          heard.add("started " + step.action(state));
        }

        @Override
        public void onStepEnded(PlanStep step, boolean done, ClusterState state) {
          heard.add((done ? "done " : "given up ") + step.action(state));
        }
      };

  private ClusterDriver drive() {
    PlacementSettings file =
        PlacementSettings.DEFAULT.with("dead-after", "20s").with("cooldown", "20s");
    ClusterDriver driver =
        new ClusterDriver(
            cluster,
            ClusterDriverTest.SILENT_GROUPS,
            cluster,
            cluster.environment(),
            cluster.executor(),
            new MoveOptions(cluster::millis),
            new PlacementOptions(file, HealthSettings.DEFAULT, listener));
    cluster.followers.add(driver::update);
    driver.update(cluster.state);
    return driver;
  }

  private void set(String key, String value) {
    cluster.operations.setPlacement(Map.of(key, value), false).join();
  }

  /**
   * Returns what each step waits for. Omits leader balancing, which always waits because the nodes
   * have just started.
   */
  private List<String> waits() {
    return cluster.operations.placement().join().steps().stream()
        .filter(step -> !step.rule().equals("leaders"))
        .map(PlacementReport.Step::waitsFor)
        .toList();
  }

  private int points(int group) {
    return cluster.state.groupSpecs().get(group).getShare().getPoints();
  }

  @Test
  void twoDriversReplaceADeadNodesVoterOnceAfterTheWait() {
    drive();
    drive();
    cluster.down.add(6);
    cluster.pass(WAIT.minusSeconds(1));
    assertThat(heard).isEmpty();
    assertThat(waits()).singleElement().asString().startsWith("it may come back");
    cluster.pass(A_MOMENT);
    assertThat(cluster.nodesOf("g2")).containsExactly(1, 4, 5);
    assertThat(heard)
        .containsExactly(
            "started move the replica of g2 from n6 to n1",
            "done move the replica of g2 from n6 to n1");
  }

  /** While clients are busy, a snapshot is sent at 12 MiB per second. */
  @Test
  void aLargeGroupsNewReplicaHasTimeForItsSnapshot() {
    cluster.bytes.put(2, 42 * GIB);
    drive();
    cluster.down.add(6);
    cluster.pass(WAIT.plus(A_MOMENT));

    assertThat(Duration.ofMillis(cluster.memberChanges.getFirst().getTimeoutMillis()))
        .isGreaterThan(Duration.ofSeconds(42 * GIB / (12 << 20)));
  }

  @Test
  void aPausedNodeIsReplacedOnlyAfterItsPause() {
    drive();
    cluster.operations.pauseNode("n6", NOW).join();
    cluster.down.add(6);
    cluster.pass(WAIT.multipliedBy(2));
    assertThat(cluster.nodesOf("g2")).contains(6);
    cluster.operations.resumeNode("n6", NOW).join();
    cluster.pass(A_MOMENT);
    assertThat(cluster.nodesOf("g2")).doesNotContain(6);
  }

  @Test
  void storedSettingsOverrideTheClusterFileAfterARestart() {
    set("dead-after", "1h");
    drive().close();
    drive();
    cluster.pass(A_MOMENT);
    assertThat(cluster.operations.placement().join().settings())
        .containsEntry("dead-after", "1h")
        .containsEntry("cooldown", "20s")
        .containsEntry("min-uptime", "1m");
  }

  @Test
  void withSitesANodesReturnIsRememberedForAMinuteAlsoByTheNextDriver() {
    for (int node = 1; node <= 6; node++) {
      cluster
          .operations
          .register(FakeCluster.node(node).toBuilder().setZone("z" + node % 3).build())
          .join();
    }
    set("sites", "z0,z1,z2");
    cluster.uptimeMillis = Duration.ofHours(1).toMillis();
    cluster.down.addAll(List.of(3, 6));
    ClusterDriver first = drive();
    cluster.pass(A_MOMENT);
    cluster.down.clear();
    cluster.pass(WAIT);
    first.close();
    drive();

    cluster.pass(Duration.ofSeconds(39));
    assertThat(heard).isEmpty();
    assertThat(waits()).isNotEmpty().allMatch(wait -> wait.contains("was silent lately"));

    cluster.pass(A_MOMENT);
    assertThat(heard).contains("started move the leadership of meta from n1 to n3");
    assertThat(cluster.state.healthMarks()).isEmpty();
  }

  @Test
  void aPauseThatComesBetweenPlanAndWriteStopsTheStep() {
    drive();
    cluster.pass(A_MOMENT);
    cluster.operations.pauseNode("n4", NOW).join();
    cluster.beforeCommit = () -> cluster.operations.pausePlacement(true, false).join();
    cluster.pass(A_MOMENT);
    assertThat(heard).isEmpty();
    assertThat(cluster.operations.pausePlacement(false, true).join().steps())
        .extracting(PlacementReport.Step::state)
        .contains("starting");
    assertThat(cluster.operations.placement().join().paused()).isTrue();
  }

  /** The fake nodes have no agent, so the requested transfer is never executed. */
  @Test
  void aTransferThatDoesNotHappenIsGivenUpAndTriedAgain() {
    drive();
    cluster.operations.pauseNode("n4", NOW).join();
    cluster.pass(A_MOMENT);
    String step = "move the leadership of g2 from n4 to n5";
    assertThat(heard).containsExactly("started " + step, "given up " + step, "started " + step);
  }

  @Test
  void anOperatorsChangeOfMembersOutlastsADriverAndThenTheCooldown() {
    GroupLayout.Builder g2 = cluster.state.groups().get(2).toBuilder();
    g2.getMembersBuilder().setIndex(7).getMembersBuilder(2).setNode(3);
    cluster.apply(new StateChange(cluster.state).put(g2.build()));
    cluster.operations.pinGroup("g1", true, false).join();
    cluster.operations.pinGroup("meta", true, false).join();
    cluster.uptimeMillis = Duration.ofHours(1).toMillis();
    ClusterDriver first = drive();
    cluster.pass(WAIT.dividedBy(2));
    first.close();
    drive();
    cluster.pass(WAIT.dividedBy(2).minusSeconds(1));
    assertThat(cluster.nodesOf("g2")).containsExactly(3, 4, 5);
    cluster.pass(A_MOMENT);
    assertThat(cluster.nodesOf("g2")).containsExactly(4, 5, 6);
  }

  @Test
  void aGroupOnNamedNodesIsPinned() {
    cluster
        .operations
        .addGroup(new NewGroup("a", "mvcc", 0, List.of("n1", "n2", "n3")), NOW)
        .join();
    cluster.operations.addGroup(new NewGroup("b", "mvcc", 0, List.of()), NOW).join();
    assertThat(cluster.operations.placement().join().pinned()).containsExactly("a");
  }

  @Test
  void unevenBytesChangeAGroupsPointsByFivePercentAtATime() {
    cluster.bytes.putAll(Map.of(1, 3 * GIB, 2, GIB));
    int slots = cluster.state.slots().slotCount(1);
    drive();
    cluster.pass(WAIT.minusSeconds(1));
    assertThat(heard).isEmpty();
    cluster.pass(A_MOMENT);
    assertThat(List.of(points(1), points(2))).containsExactly(244, 0);
    assertThat(cluster.state.desiredSlots().slotCount(1)).isBetween(slots * 9 / 10, slots - 1);
    assertThat(cluster.state.slotMigrationEnabled()).isTrue();
    assertThat(waits()).containsExactly("slots are moving already");
  }

  /**
   * One large slot moves and makes the other group too large. The planner must not reverse the step
   * unless the total size changes.
   */
  @Test
  void aRebalanceIsReversedOnlyAfterTheTotalDataSizeChanges() {
    cluster.bytes.putAll(Map.of(1, 3 * GIB, 2, GIB));
    drive();
    cluster.pass(WAIT.plusSeconds(2));
    cluster.finishMoves();
    cluster.pass(A_MOMENT);
    cluster.finishMoves();
    assertThat(List.of(points(1), points(2))).containsExactly(244, 268);

    cluster.bytes.putAll(Map.of(1, GIB, 2, 3 * GIB));
    cluster.pass(WAIT.multipliedBy(2));
    assertThat(List.of(points(1), points(2))).containsExactly(244, 268);
    cluster.bytes.put(2, 6 * GIB);
    cluster.pass(WAIT.plusSeconds(2));
    assertThat(points(1)).isEqualTo(256);
  }

  @Test
  void noSlotMovesForFewBytesOrASilentNode() {
    set("dead-after", "1h");
    cluster.bytes.putAll(Map.of(1, GIB / 4, 2, 0L));
    drive();
    cluster.pass(WAIT.multipliedBy(2));
    assertThat(waits()).isEmpty();

    cluster.bytes.put(1, 3 * GIB);
    cluster.down.add(6);
    cluster.pass(WAIT.multipliedBy(2));
    assertThat(waits()).contains("commits may be slow, because n6 is not healthy");

    assertThat(heard).isEmpty();

    cluster.down.clear();
    cluster.pass(A_MOMENT);
    assertThat(points(1)).isEqualTo(244);
  }
}
