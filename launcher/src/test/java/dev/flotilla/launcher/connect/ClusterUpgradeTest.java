package dev.flotilla.launcher.connect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.upgrade.UpgradeReport;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.Role;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** One node with the newest version, in a cluster that is not finalized. */
final class ClusterUpgradeTest {
  private static final List<GroupView> GROUPS =
      List.of(new GroupView(1, "g1", GroupKind.KV, List.of(new GroupView.Member(1, "a:1"))));

  private long millis;
  private long oldBalancerUntil;
  private long electionUntil;
  private boolean answers = true;

  private ClusterView view() {
    NodeStatus.Builder node =
        NodeStatus.newBuilder().setNode(1).setLevel(Levels.MINIMUM).setNewestLevel(Levels.NEWEST);
    node.addReplicasBuilder()
        .setGroup(1)
        .setMembershipSettled(true)
        .setRole(millis < electionUntil ? Role.ROLE_CANDIDATE : Role.ROLE_LEADER);
    if (millis <= oldBalancerUntil) {
      node.addBalancersBuilder()
          .setAddress("b:1")
          .getProgramBuilder()
          .setNewestLevel(Levels.MINIMUM);
    }
    NodeAnswer answer =
        answers ? new NodeAnswer.Answered(node.build()) : NodeAnswer.Unreachable.other("is silent");
    return ClusterView.of(ClusterView.EMPTY, millis, GROUPS, Map.of("a:1", answer));
  }

  private UpgradeReport await(boolean force) throws InterruptedException {
    Poller poller = new Poller(() -> millis * 1_000_000, pause -> millis += pause);
    return ClusterUpgrade.awaitReport(this::view, force, poller, _ -> {});
  }

  @Test
  void aBalancerThatHasJustBeenRestartedIsWaitedFor() throws InterruptedException {
    oldBalancerUntil = ClusterUpgrade.BALANCER_RETENTION.toMillis();

    assertThat(await(false).obstacles(false)).isEmpty();
  }

  @Test
  void aBalancerThatStillRunsIsToBeRestarted() throws InterruptedException {
    oldBalancerUntil = Long.MAX_VALUE;

    assertThat(await(true).obstacles(true)).isEmpty();
    assertThat(millis).as("--force does not wait").isZero();
    assertThat(ClusterUpgrade.advice(await(false), false)).startsWith("Restart the balancers");
  }

  @Test
  void anElectionIsAwaitedAndNotBlamedOnVersions() throws InterruptedException {
    electionUntil = 2_000;
    assertThat(await(true).obstacles(true)).isEmpty();

    electionUntil = Long.MAX_VALUE;
    assertThat(ClusterUpgrade.advice(await(true), true)).doesNotContain("version");
  }

  @Test
  void anUnreachableMemberIsReportedAtOnceAndNotBlamedOnVersions() throws InterruptedException {
    answers = false;

    assertThat(ClusterUpgrade.advice(await(false), false)).startsWith("Every member must answer");
    assertThat(millis).isZero();
  }
}
