package dev.flotilla.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.NodeReports;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.health.v1.HealthReport;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ScoresTest {
  private final SortedMap<Integer, NodeStatus.Builder> nodes = new TreeMap<>();

  private NodeStatus.Builder node(int id) {
    return nodes.computeIfAbsent(id, _ -> NodeStatus.newBuilder().setNode(id));
  }

  private HealthReport.Builder report(int id) {
    return node(id).getHealthBuilder();
  }

  private Score score(int id) {
    SortedMap<Integer, NodeStatus> built = new TreeMap<>();
    nodes.forEach((node, status) -> built.put(node, status.build()));
    return new Scores(new NodeReports(built)).of(id);
  }

  private void fsyncMillis(int... millis) {
    for (int node = 1; node <= millis.length; node++) {
      report(node).setFsyncP99Micros(millis[node - 1] * 1_000L);
    }
  }

  @Test
  void theSlowestOfFastNodesIsNotBlamed() {
    fsyncMillis(40, 1, 1);
    assertThat(score(1)).isEqualTo(Score.PERFECT);
  }

  @Test
  void aSlowFsyncLowersTheScoreAndNamesTheSymptom() {
    fsyncMillis(120, 1, 1);
    assertThat(score(1))
        .isEqualTo(
            new Score(
                30,
                Symptom.SYMPTOM_SLOW_FSYNC,
                "its disk is slow: one fsync in a hundred takes 120 ms"));
  }

  @Test
  void theLimitRisesWithTheMedianOfTheOthers() {
    fsyncMillis(900, 100, 300, 5_000);
    assertThat(score(1).value()).isEqualTo(50);
    assertThat(score(3).value()).isEqualTo(100);
    assertThat(score(4).value()).isZero();
  }

  @Test
  void aNodeWithoutPeersToCompareIsNotBlamed() {
    fsyncMillis(900, 0, 0);
    assertThat(score(1)).isEqualTo(Score.PERFECT);
  }

  @Test
  void theReasonIsTheCauseAndNotItsWorstEffect() {
    fsyncMillis(900, 1, 1);
    report(1).setPausedShare(0.35f);
    assertThat(score(1))
        .isEqualTo(
            new Score(
                0,
                Symptom.SYMPTOM_PROCESS_PAUSES,
                "its process is paused or gets no CPU 35 % of the time"));
    report(1).setGcShare(0.3f);
    assertThat(score(1).symptom()).isEqualTo(Symptom.SYMPTOM_GC_PAUSES);
  }

  @Test
  void whileAllArePausedAnFsyncThatMetAPauseIsNoSlowDisk() {
    fsyncMillis(200, 5, 5);
    for (int id = 1; id <= 3; id++) {
      report(id).setPausedShare(0.7f);
    }
    assertThat(score(1).isBad()).isFalse();
    fsyncMillis(2_000, 5, 5);
    assertThat(score(1).symptom()).isEqualTo(Symptom.SYMPTOM_SLOW_FSYNC);
    assertThat(score(1).isBad()).isTrue();
  }

  @Test
  void loadAloneNeverMakesAScoreBad() {
    fsyncMillis(1, 1, 1);
    report(1).setLoopUtilization(1);
    assertThat(score(1).symptom()).isEqualTo(Symptom.SYMPTOM_BUSY_LOOP);
    assertThat(score(1).isBad()).isFalse();
  }

  @Test
  void aLearnerThatCatchesUpHasNoApplyLag() {
    for (int id = 1; id <= 3; id++) {
      node(id).addReplicasBuilder().setRole(Role.ROLE_FOLLOWER);
    }
    node(1).addReplicasBuilder().setRole(Role.ROLE_LEARNER).setCommitIndex(9_000);
    assertThat(score(1)).isEqualTo(Score.PERFECT);
    node(1).getReplicasBuilder(1).setRole(Role.ROLE_FOLLOWER);
    assertThat(score(1).reason()).isEqualTo("it has 9000 committed entries left to apply");
  }

  @Test
  void aNodeOfAnEarlierReleaseScoresPerfectAndASilentOneUnresponsive() {
    fsyncMillis(1, 1);
    node(3);
    assertThat(score(3)).isEqualTo(Score.PERFECT);
    assertThat(score(4)).isEqualTo(Score.UNRESPONSIVE);
  }
}
