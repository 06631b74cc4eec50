package dev.flotilla.control.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.Finding.Runbook;
import dev.flotilla.proto.admin.v1.BackupStatus;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.health.v1.FailingTask;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Uses groups on nodes 1 to 5. By default, a group's first responding member is its leader. */
final class DiagnosisTest {
  private static final int N1 = 1;
  private static final int N2 = 2;
  private static final int N3 = 3;
  private static final int N4 = 4;
  private static final int N5 = 5;
  private static final int G1 = 1;
  private static final int G2 = 2;
  private static final int G3 = 3;
  private static final int META = 9;
  private static final int ONE_SLOT = 1;
  private static final int ALL_SLOTS = 16_384;
  private static final long MINUTE_MILLIS = 60_000;
  private static final long DAY_MILLIS = 86_400_000;
  private static final long STUCK_LOCK_MILLIS = 10_000;
  private static final long RECENT_CONTACT_MILLIS = 30;

  private final List<GroupView> groups = new ArrayList<>();
  private final Map<Integer, NodeStatus.Builder> nodes = new LinkedHashMap<>();
  private boolean leads = true;
  private long atMillis = 100_000;
  private ClusterView before = ClusterView.EMPTY;

  private void group(int id, int slots, int... members) {
    groups.add(
        new GroupView(
            id,
            "g" + id,
            GroupKind.KV,
            null,
            0,
            slots,
            IntStream.of(members)
                .mapToObj(node -> new GroupView.Member(node, "a:" + node))
                .toList()));
  }

  private void answer(int... answering) {
    nodes.clear();
    for (int node : answering) {
      nodes.put(node, NodeStatus.newBuilder().setNode(node).setName("n" + node));
    }
    for (GroupView group : groups) {
      boolean hasLeader = !leads;
      for (GroupView.Member member : group.members()) {
        NodeStatus.Builder node = nodes.get(member.node());
        if (node != null) {
          node.addReplicas(
              ReplicaStatus.newBuilder()
                  .setGroup(group.id())
                  .setGroupName(group.name())
                  .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
                  .setAppliedIndex(7)
                  .setSinceLeaderContactMillis(20_000)
                  .setRole(hasLeader ? Role.ROLE_FOLLOWER : Role.ROLE_LEADER));
          hasLeader = true;
        }
      }
    }
  }

  private ReplicaStatus.Builder firstReplica(int node) {
    return nodes.get(node).getReplicasBuilder(0);
  }

  private Diagnosis diagnosis() {
    Map<String, NodeAnswer> answers = new LinkedHashMap<>();
    groups.stream()
        .flatMap(group -> group.members().stream())
        .forEach(member -> {
          NodeStatus.Builder node = nodes.get(member.node());
          answers.put(
              member.address(),
              node == null ? NodeAnswer.Unreachable.DOWN : new NodeAnswer.Answered(node.build()));
        });
    before = ClusterView.of(before, atMillis, groups, answers);
    return before.diagnosis();
  }

  private List<String> texts() {
    return diagnosis().findings().stream().map(Finding::text).toList();
  }

  @Test
  void aHealthyClusterHasNoFindings() {
    group(G1, ALL_SLOTS / 2, N1, N2, N3);
    answer(N1, N2, N3);
    assertThat(diagnosis())
        .isEqualTo(
            new Diagnosis(
                List.of(), /* lostShare= */ 0, "Every group takes writes and all members answer."));
  }

  @Test
  void aPausedNodeIsNotSaidToHaveASlowDisk() {
    group(G1, ALL_SLOTS, N1, N2, N3);
    answer(N1, N2, N3);
    nodes.values().forEach(node -> node.setUptimeMillis(MINUTE_MILLIS).getHealthBuilder());
    nodes.get(N1).setFsyncP99Micros(200_000).getHealthBuilder().setFsyncP99Micros(200_000);
    nodes.get(N1).getHealthBuilder().setPausedShare(0.6f);
    assertThat(texts())
        .singleElement()
        .asString()
        .startsWith("n1: its process is paused or gets no CPU 60 % of the time; look for a CPU");

    nodes.values().forEach(node -> node.getHealthBuilder().setPausedShare(0.6f));
    assertThat(texts())
        .singleElement()
        .asString()
        .isEqualTo(
            "n1, n2 and n3: Flotilla is often paused there or gets no CPU;"
                + " look for a CPU limit, swapping or other busy programs");

    nodes.values().forEach(node -> node.getHealthBuilder().clear());
    assertThat(texts()).as("the slow fsyncs of a pause that is over").isEmpty();
  }

  @Test
  void aLeaderThatNoBalancerReachesIsReportedAsANetworkProblem() {
    group(G1, ALL_SLOTS, N1, N2, N3);
    leads = false;
    answer(N2, N3);
    for (NodeStatus.Builder node : nodes.values()) {
      node.getReplicasBuilder(0).setLeader(N1);
      node.getHealthBuilder().addLinksBuilder().setNode(N1).setAnswered(50);
      node.getHealthBuilder().addBalancersBuilder().addUnreachable(N1);
    }
    assertThat(texts())
        .containsExactly(
            "g1: no balancer reaches its leader n1; check the network from the balancers to a:1",
            "n1: no balancer reaches it, although other nodes do;"
                + " check the network from the balancers to a:1");
  }

  @Test
  void aRecoveryIsSuggestedOnlyWhenAMajorityHasBeenMissingForAMinute() {
    group(G1, ALL_SLOTS, N1, N2, N3);
    leads = false;
    answer(N1);
    assertThat(texts()).containsExactly("g1: 1 of 3 voters answers; start n2 or n3");

    atMillis += MINUTE_MILLIS;
    Finding finding = diagnosis().findings().getFirst();
    assertThat(finding.remedy())
        .isEqualTo("start n2 or n3, or if that data is lost for good, see flotilla recover");
    assertThat(finding.commands())
        .containsExactly("flotilla node n2", "flotilla recover g1 --lost n2,n3 --dry-run");
  }

  @Test
  void aClusterThatNeverHadDataHasNothingToRecover() {
    group(G1, ALL_SLOTS, N1, N2, N3);
    leads = false;
    answer(N1);
    firstReplica(N1).setAppliedIndex(0);
    diagnosis();
    atMillis += MINUTE_MILLIS;

    assertThat(texts()).containsExactly("g1: 1 of 3 voters answers; start n2 or n3");
  }

  @Test
  void nodesThatAreAllEmptyWaitForInitOrARestore() {
    group(G1, ALL_SLOTS, N1, N2, N3);
    answer(N1, N2, N3);
    nodes.values().forEach(NodeStatus.Builder::clearReplicas);

    assertThat(texts())
        .containsExactly(
            "g1: no node that answers holds any data; if the cluster is new, run flotilla init,"
                + " and if every disk is lost, see flotilla restore");
  }

  @Test
  void aLostQuorumNamesTheNodesToStartAndTheShareOfKeys() {
    group(G1, ALL_SLOTS / 4, N1, N2, N4);
    group(G2, ALL_SLOTS * 3 / 4, N1, N3, N5);
    leads = false;
    answer(N1, N3, N5);
    Diagnosis lost = diagnosis();
    assertThat(lost.conclusion()).isEqualTo("g1 and g2 take no writes: 100 % of all keys.");
    leads = true;
    answer(N3, N5, N1);
    lost = diagnosis();
    Finding first = lost.findings().getFirst();
    assertThat(first.text()).isEqualTo("g1: 1 of 3 voters answers; start n2 or n4");
    assertThat(first.commands()).containsExactly("flotilla node n2");
    assertThat(first.runbook()).isEqualTo(Runbook.NO_LEADER);
    assertThat(lost.findings()).as("n2 and n4 are named already").hasSize(1);
    assertThat(lost.lostShare()).isEqualTo(0.25);
    assertThat(lost.conclusion()).isEqualTo("g1 takes no writes: 25 % of all keys.");
  }

  @Test
  void theAdviceSaysHowManyNodesToStartForAMajority() {
    group(G1, ONE_SLOT, N1, N2, N3, N4, N5);
    leads = false;
    answer(N1);
    assertThat(texts()).containsExactly("g1: 1 of 5 voters answers; start 2 of n2, n3, n4 and n5");
    answer(N1, N2);
    assertThat(texts()).containsExactly("g1: 2 of 5 voters answer; start n3, n4 or n5");
    group(G2, ONE_SLOT, N4, N5);
    answer(N1, N2, N3);
    assertThat(texts()).contains("g2: 0 of 2 voters answer; start n4 and n5");
  }

  @Test
  void aLostControlPlaneIsAWarning() {
    groups.add(
        new GroupView(META, "meta", GroupKind.MVCC, List.of(new GroupView.Member(N1, "a:1"))));
    answer();
    Diagnosis lost = diagnosis();
    assertThat(lost.findings().getFirst().text()).isEqualTo("meta: 0 of 1 voters answer; start n1");
    assertThat(lost.isServing()).isTrue();
  }

  @Test
  void groupsThatLackTheSameNodesAreOneFinding() {
    group(G1, ONE_SLOT, N1, N2, N3);
    group(G2, ONE_SLOT, N1, N2, N3);
    leads = false;
    answer(N3);
    assertThat(texts()).containsExactly("g1 and g2: 1 of 3 voters answers; start n1 or n2");
  }

  @Test
  void oneLostNodeOfThreeIsAWarningThatNamesWhatIsAtStake() {
    group(G1, ONE_SLOT, N1, N2, N3);
    group(G2, ONE_SLOT, N1, N2, N3, N4, N5);
    answer(N1, N3, N4, N5);
    long silentMillis = 40_000;
    firstReplica(N1)
        .addPeers(PeerProgress.newBuilder().setNode(N2).setSinceContactMillis(silentMillis));
    Finding finding = diagnosis().findings().getFirst();
    assertThat(finding.severity()).isEqualTo(Severity.WARN);
    assertThat(finding.text())
        .isEqualTo(
            "n2: down, and the next loss stops g1;"
                + " start n2, or if it is gone for good, see flotilla nodes remove");
    assertThat(finding.commands())
        .containsExactly("flotilla node n2", "flotilla nodes remove n2 --dry-run");
    assertThat(finding.groups()).containsExactly("g1", "g2");
    assertThat(finding.sinceMillis()).isEqualTo(atMillis - silentMillis);
  }

  @Test
  void anElectionIsWaitedForAndThenAProblem() {
    group(G1, ONE_SLOT, N1, N2, N3);
    answer(N1, N2, N3);
    diagnosis();
    atMillis += 5_000;
    long leaderLostAt = atMillis - 800;
    leads = false;
    answer(N1, N2, N3);
    nodes
        .values()
        .forEach(node ->
            node.getReplicasBuilder(0).setSinceLeaderContactMillis(atMillis - leaderLostAt));
    assertThat(texts())
        .containsExactly(
            "g1: 3 of 3 voters answer and elect a leader; wait, that takes a second or two");
    atMillis += 10_000;
    assertThat(texts())
        .containsExactly(
            "g1: 3 of 3 voters answer, but elect no leader; check the network between them, and"
                + " their disks");
    assertThat(diagnosis().findings().getFirst().sinceMillis()).isEqualTo(leaderLostAt);
  }

  @Test
  void aNodeThatItsLeaderHearsIsNotDown() {
    group(G1, ONE_SLOT, N1, N2, N3);
    answer(N1, N3);
    firstReplica(N1)
        .addPeers(
            PeerProgress.newBuilder().setNode(N2).setSinceContactMillis(RECENT_CONTACT_MILLIS));
    assertThat(texts())
        .containsExactly(
            "n2: down here, but its leader hears it; check the network from here to a:2");
  }

  @Test
  void fullAndSlowDisksFailedAndLaggingReplicasAreNamed() {
    group(G1, ONE_SLOT, N1, N2, N3);
    answer(N1, N2, N3);
    firstReplica(N1)
        .setLastIndex(50_000)
        .addPeers(PeerProgress.newBuilder().setNode(N3).setMatchIndex(10));
    firstReplica(N2).setRole(Role.ROLE_FAILED).setFailure("a bug");
    nodes.get(N3).setFsyncP99Micros(250_000).setDiskFull(true);
    assertThat(texts())
        .containsExactlyInAnyOrder(
            "n2: its replica of g1 stopped: a bug; save its log, then restart it",
            "n3: its disk is full; free space outside the node's folder",
            "n3: one fsync in a hundred takes more than 100 ms; see what else uses the disk",
            "n3: it is far behind the leader of g1; wait; if it does not catch up, compare its disk"
                + " and load with the others");
    nodes.get(N1).setDiskFull(true);
    assertThat(diagnosis().findings().getFirst().text())
        .isEqualTo("g1: the disk of its leader n1 is full; free space outside the node's folder");
  }

  @Test
  void onlyLongWriteStallsAreNamed() {
    group(G1, ONE_SLOT, N1, N2, N3);
    answer(N1, N2, N3);
    firstReplica(N1).setWriteStallMillis(1_999);
    firstReplica(N2).setWriteStallMillis(2_000);
    assertThat(texts())
        .containsExactly(
            "n2: writes stall, because its disk does not keep up;"
                + " write more slowly, or give it a faster disk");
  }

  @Test
  void dataLossOnAMajoritySuggestsRecoveryInsteadOfStartingNodes() {
    group(G1, ONE_SLOT, N1, N2, N3);
    leads = false;
    answer(N1, N2, N3);
    for (int node : List.of(N2, N3)) {
      firstReplica(node).setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_REPLACED);
    }
    assertThat(texts().getFirst())
        .isEqualTo(
            "g1: too few voters hold its data; if they lost it, keep every disk as it is, and see flotilla recover");
  }

  @Test
  void theRunbookHasEverySection() throws Exception {
    String runbook = Files.readString(Path.of("..", "docs/operate/runbook.md"));
    assertThat(Runbook.values())
        .allSatisfy(section -> assertThat(runbook).contains("\n## " + section.heading() + "\n"));
  }

  @Test
  void theConclusionNamesWhatAWarningIsAbout() {
    group(G1, ALL_SLOTS, N1, N2, N3);
    answer(N1, N2, N3);
    for (int node : List.of(N1, N2)) {
      nodes.get(node).setUptimeMillis(MINUTE_MILLIS).getHealthBuilder().setPausedShare(0.6f);
    }
    assertThat(diagnosis().conclusion())
        .isEqualTo("Every group takes writes, but n1 and n2 need attention.");
  }

  @Test
  void aGroupWithoutFaultToleranceIsReportedOnlyIfAnotherHasIt() {
    group(G1, ONE_SLOT, N1);
    group(G2, ONE_SLOT, N2, N3);
    answer(N1, N2, N3);
    assertThat(texts()).isEmpty();

    group(G3, ONE_SLOT, N1, N2, N3);
    answer(N1, N2, N3);
    assertThat(texts())
        .containsExactly(
            "g1: with 1 voter it survives the loss of no node; add voters until it has three",
            "g2: with 2 voters it survives the loss of no node; add voters until it has three");
  }

  @Test
  void aFindingOfSeveralNodesIsInThePlural() {
    group(G1, ONE_SLOT, N1, N2, N3, N4, N5);
    answer(N1, N2, N3, N4, N5);
    for (int node : List.of(N2, N3)) {
      nodes.get(node).setDiskFull(true);
      firstReplica(node).setRole(Role.ROLE_FAILED).setFailure("it is a bug");
    }
    assertThat(texts())
        .containsExactly(
            "n2 and n3: their replicas of g1 stopped: it is a bug;"
                + " save their logs, then restart them",
            "n2 and n3: their disks are full; free space outside the nodes' folders");

    answer(N1, N2, N3, N4, N5);
    for (int node : nodes.keySet()) {
      nodes
          .get(node)
          .setUptimeMillis(MINUTE_MILLIS)
          .getHealthBuilder()
          .setPausedShare(node > N3 ? 0.6f : 0);
    }
    assertThat(texts())
        .singleElement()
        .asString()
        .startsWith(
            "n4 and n5: for each, its process is paused or gets no CPU 60 % of the time; look");
  }

  @Test
  void aFindingOfSeveralGroupsIsInThePlural() {
    group(G1, ONE_SLOT, N1, N2);
    group(G2, ONE_SLOT, N1, N2);
    group(G3, ONE_SLOT, N3, N4, N5);
    answer(N1, N2, N3, N4, N5);
    nodes.get(N1).setDiskFull(true);
    assertThat(texts())
        .containsExactly(
            "g1 and g2: the disk of their leader n1 is full; free space outside the node's folder",
            "g1 and g2: with 2 voters each they survive the loss of no node;"
                + " add voters until each has three");
  }

  /**
   * Makes g1's leader report n3 as a learner, as it would after n3 returned with an empty data
   * directory.
   */
  private void demoteThirdNode(long sinceContactMillis) {
    ReplicaStatus.Builder leader = firstReplica(N1).setMembershipIndex(5);
    for (int node = N1; node <= N3; node++) {
      leader.addMembers(
          MemberStatus.newBuilder()
              .setNode(node)
              .setAddress("a:" + node)
              .setVoter(node != N3)
              .setPromote(node == N3));
    }
    leader.addPeersBuilder().setNode(N3).setSinceContactMillis(sinceContactMillis);
  }

  @Test
  void aWipedNodeThatCatchesUpNeedsNothingUnlessItIsStuck() {
    group(G1, ONE_SLOT, N1, N2, N3);
    group(G2, ONE_SLOT, N1, N2, N4);
    answer(N1, N2, N3, N4);
    demoteThirdNode(RECENT_CONTACT_MILLIS);
    assertThat(texts())
        .containsExactly("n3: it is catching up, and will then vote; nothing needs doing");
    assertThat(diagnosis().conclusion())
        .isEqualTo("Every group takes writes, and n3 is catching up.");

    String stuck =
        "g1: with 2 voters it survives the loss of no node;"
            + " see why n3 does not catch up, or add voters until it has three";
    nodes.get(N3).setDiskFull(true);
    assertThat(texts()).contains(stuck);
    answer(N1, N2, N3, N4);
    demoteThirdNode(MINUTE_MILLIS);
    assertThat(texts()).containsExactly(stuck);
    answer(N1, N2, N4);
    demoteThirdNode(RECENT_CONTACT_MILLIS);
    assertThat(texts()).containsExactly(stuck);
  }

  @Test
  void aGroupOnOneMachineIsNamedIfAnotherSurvivesTheLossOfOne() {
    group(G1, ONE_SLOT, N1, N2, N3);
    List<GroupView.Member> spread =
        List.of(
            new GroupView.Member(N1, "a:1"),
            new GroupView.Member(N4, "b:4"),
            new GroupView.Member(N5, "c:5"));
    groups.add(new GroupView(G2, "g2", GroupKind.KV, spread));
    answer(N1, N2, N3, N4, N5);
    assertThat(texts())
        .containsExactly(
            "g1: all its voters are on the machine a; move two of them to other machines");
  }

  @Test
  void aGroupWhoseTimeIsAheadIsNamedWithTheDifference() {
    group(G1, ONE_SLOT, N1, N2, N3);
    answer(N1, N2, N3);
    firstReplica(N1).setTimeAheadMillis(5_000);
    assertThat(texts()).isEmpty();

    firstReplica(N1).setTimeAheadMillis(30 * DAY_MILLIS - 5_000);
    assertThat(texts())
        .containsExactly(
            "g1: its time is 30 days ahead of its nodes' clocks, so times to live last up to a"
                + " seventh longer;"
                + " check the clocks; if they are right, that ends by itself in 240 days");
  }

  @Test
  void aLockIsAFindingFromTenSecondsOnAndNamesTheGroupsThatCannotDecide() {
    group(G1, ALL_SLOTS / 2, N1, N2, N3);
    group(G2, ALL_SLOTS / 2, N3, N4, N5);
    answer(N1, N2, N3, N4, N5);
    firstReplica(N1).setLocks(2).setOldestLockMillis(STUCK_LOCK_MILLIS - 1);
    assertThat(texts()).isEmpty();

    firstReplica(N1)
        .setOldestLockMillis(STUCK_LOCK_MILLIS)
        .setOldestOrdinaryLockMillis(STUCK_LOCK_MILLIS);
    assertThat(diagnosis().findings())
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.runbook()).isEqualTo(Finding.Runbook.LOCK_STUCK);
          assertThat(finding.sinceMillis()).isEqualTo(atMillis - STUCK_LOCK_MILLIS);
          assertThat(finding.remedy())
              .isEqualTo("check that its leader reaches the leaders of all other groups");
        });

    answer(N1, N2, N3);
    firstReplica(N1).setLocks(2).setOldestLockMillis(30_000);
    assertThat(texts())
        .contains(
            "g1: a transaction has kept keys locked for 10 s or more;"
                + " bring back g2, which may have to decide it");
  }

  @Test
  void aLargeTransactionMayHoldItsLocksForMinutesWhileAllGroupsAreUp() {
    group(G1, ALL_SLOTS / 2, N1, N2, N3);
    group(G2, ALL_SLOTS / 2, N3, N4, N5);
    answer(N1, N2, N3, N4, N5);
    ReplicaStatus.Builder leader = firstReplica(N1).setLocks(2);
    leader.setOldestLockMillis(70_000).setOldestOrdinaryLockMillis(STUCK_LOCK_MILLIS - 1);
    assertThat(texts()).isEmpty();
    leader.setOldestOrdinaryLockMillis(STUCK_LOCK_MILLIS);
    assertThat(texts()).singleElement().asString().doesNotContain("large");
    leader.setOldestLockMillis(10 * MINUTE_MILLIS).setOldestOrdinaryLockMillis(0);
    assertThat(texts()).hasSize(1);

    answer(N1, N2, N3);
    leader = firstReplica(N1).setLocks(2);
    leader.setOldestLockMillis(STUCK_LOCK_MILLIS).setOldestOrdinaryLockMillis(0);
    assertThat(texts()).anyMatch(text -> text.contains("bring back g2"));
  }

  @Test
  void failingTasksOfNodesAndBalancersAreNamed() {
    group(G1, ONE_SLOT, N1, N2, N3);
    answer(N1, N2, N3);
    FailingTask task = FailingTask.newBuilder().setName("sweep").setProblem("no disk").build();
    nodes.get(N2).addFailingTasks(task);
    nodes.forEach((id, node) ->
        node.addBalancersBuilder().setAddress("/10.0.0.9:4000" + id).addFailingTasks(task));
    assertThat(texts())
        .containsExactly(
            "n2 and the balancer on 10.0.0.9: their task sweep keeps failing: no disk;"
                + " remove the cause, which their logs show; the task is repeated");
  }

  @Test
  void aLateBackupTargetIsNamedBesideAFreshOne() {
    group(G1, ONE_SLOT, N1, N2, N3);
    answer(N1, N2, N3);
    BackupStatus.Builder backup = nodes.get(N1).getBackupBuilder();
    backup.addTargetsBuilder().setName("/fresh").setContinuous(true).setRestorableAgeMillis(900);
    backup
        .addTargetsBuilder()
        .setName("/my backups")
        .setContinuous(true)
        .setRestorableAgeMillis(10 * MINUTE_MILLIS)
        .setLimitMillis(MINUTE_MILLIS)
        .setLate(true);
    assertThat(texts())
        .containsExactly(
            "the backup target /my backups: its newest restorable point is more than 60 s old;"
                + " see to flotilla backup run, or if you have given it up, see flotilla backup retire");
  }
}
