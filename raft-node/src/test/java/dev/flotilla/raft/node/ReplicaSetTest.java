package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.request.CommandFrame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Replicas that are opened and deleted while their node runs (H58). */
final class ReplicaSetTest {
  private static final int LATER = 7;
  private static final Membership ALL = Membership.ofVoters(Set.of(1, 2, 3));
  private static final Membership ALONE = Membership.ofVoters(Set.of(1));

  private static NodeRuntime node(RuntimeCluster cluster, int id) {
    return cluster.nodes.get(id).assembly();
  }

  private static boolean await(RuntimeCluster cluster, CompletableFuture<Boolean> done) {
    cluster.await("the operation", done::isDone);
    return done.join();
  }

  private static boolean open(RuntimeCluster cluster, int id, Membership founders) {
    return await(cluster, node(cluster, id).openReplica(cluster.spec(id, LATER, founders, true)));
  }

  private static Reply write(RuntimeCluster cluster, int id, String text) {
    return cluster.awaitReply(cluster.client.command(node(cluster, id)::submit, LATER, text));
  }

  private static RuntimeCluster withLaterGroup() throws IOException {
    RuntimeCluster cluster = RuntimeCluster.ofThree();
    for (int id = 1; id <= 3; id++) {
      assertThat(open(cluster, id, ALL)).isTrue();
    }
    assertThat(write(cluster, cluster.awaitLeader(LATER), "set a 1").getOutcome())
        .isEqualTo(Outcome.OUTCOME_APPLIED);
    cluster.awaitEqualStates(LATER);
    return cluster;
  }

  private static List<String> filesOfLater(RuntimeCluster cluster, int id) {
    return cluster.nodes.get(id).disk.files().keySet().stream()
        .filter(path -> path.contains("groups/g" + LATER + "/"))
        .toList();
  }

  @Test
  void aGroupFoundedAtRunTimeKeepsItsDataThroughAPowerLoss() throws IOException {
    try (RuntimeCluster cluster = withLaterGroup()) {
      assertThat(open(cluster, 1, ALL)).as("it is open").isFalse();
      cluster.nodes.keySet().forEach(cluster::powerLoss);
      cluster.startAll();
      for (int id = 1; id <= 3; id++) {
        assertThat(node(cluster, id).storedGroups()).containsExactly(RuntimeCluster.GROUP, LATER);
        assertThat(open(cluster, id, ALL)).isTrue();
      }
      assertThat(
              write(cluster, cluster.awaitLeader(LATER), "append a 2").getResult().toStringUtf8())
          .isEqualTo("1,2");
    }
  }

  @Test
  void deletingALeaderUnderLoadAnswersEveryRequestAndSparesTheOtherGroup() throws IOException {
    try (RuntimeCluster cluster = withLaterGroup()) {
      int leader = cluster.awaitLeader(LATER);
      NodeRuntime node = node(cluster, leader);
      List<Long> requests = new ArrayList<>();
      CompletableFuture<Boolean> deleted = new CompletableFuture<>();
      for (int i = 0; i < 40; i++) {
        requests.add(cluster.client.command(node::submit, LATER, "set b " + i));
        if (i == 20) {
          deleted = node.deleteReplica(LATER, 0);
        }
        cluster.step();
      }
      assertThat(await(cluster, deleted)).isTrue();
      assertThat(requests).allMatch(cluster.client::isAnswered);
      assertThat(cluster.client.reply(requests.getLast()).getError())
          .isEqualTo(ErrorCode.ERROR_CODE_UNKNOWN_GROUP);
      assertThat(filesOfLater(cluster, leader)).isEmpty();
      assertThat(cluster.nodes.get(leader).machines.get(LATER).closed).isTrue();
      assertThat(node.metrics().groups()).containsOnlyKeys(RuntimeCluster.GROUP);
      cluster.write("set c 1");
      assertThat(cluster.nodes.get(leader).fatal).isEmpty();
    }
  }

  @Test
  void onlyTheNamedIncarnationIsDeletedAndItsSuccessorJoins() throws IOException {
    try (RuntimeCluster cluster = withLaterGroup()) {
      int id = cluster.followerOf(cluster.awaitLeader(LATER));
      long first = cluster.replica(id, LATER).getIncarnation();
      assertThat(await(cluster, node(cluster, id).deleteReplica(LATER, first + 1))).isFalse();
      assertThat(await(cluster, node(cluster, id).deleteReplica(LATER, first))).isTrue();

      assertThat(open(cluster, id, ALL)).isTrue();
      assertThat(cluster.replica(id, LATER).getIncarnation()).isNotEqualTo(first);
      assertThat(await(cluster, node(cluster, id).deleteReplica(LATER, first))).isFalse();
      cluster.awaitEqualStates(LATER);
    }
  }

  /** H50: a stale bootstrap request must not create a second, empty group. */
  @Test
  void aNodeNeverFoundsAGroupThatItHasDeleted() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      open(cluster, 1, ALONE);
      cluster.awaitLeader(LATER);
      await(cluster, node(cluster, 1).deleteReplica(LATER, 0));
      cluster.powerLoss(1);
      cluster.start(1);
      open(cluster, 1, ALONE);
      cluster.run(2_000);
      assertThat(cluster.leaderNow(LATER)).isZero();
    }
  }

  @Test
  void aPowerLossAtAnyStepOfADeletionLeavesTheWholeReplicaOrNone() throws IOException {
    Set<Boolean> outcomes = new HashSet<>();
    boolean finished = false;
    for (int steps = 0; !finished; steps++) {
      try (RuntimeCluster cluster = new RuntimeCluster(steps, 1, 1).startAll()) {
        open(cluster, 1, ALONE);
        write(cluster, cluster.awaitLeader(LATER), "set a 1");
        finished = runUntilPowerLoss(cluster, steps, node(cluster, 1).deleteReplica(LATER, 0));
        boolean kept = node(cluster, 1).storedGroups().contains(LATER);
        outcomes.add(kept);
        if (kept) {
          assertThat(finished).isFalse();
          open(cluster, 1, ALONE);
          Reply reply = write(cluster, cluster.awaitLeader(LATER), "append a 2");
          assertThat(reply.getResult().toStringUtf8()).isEqualTo("1,2");
        } else {
          assertThat(filesOfLater(cluster, 1)).isEmpty();
        }
      }
    }
    assertThat(outcomes).containsExactlyInAnyOrder(true, false);
  }

  @Test
  void aFoundingCanBeRepeatedAfterAPowerLossAtAnyStep() throws IOException {
    boolean finished = false;
    for (int steps = 0; !finished; steps++) {
      try (RuntimeCluster cluster = new RuntimeCluster(steps, 1, 1).startAll()) {
        cluster.awaitLeader(RuntimeCluster.GROUP);
        ReplicaSpec spec = cluster.spec(1, LATER, ALONE, true);
        finished = runUntilPowerLoss(cluster, steps, node(cluster, 1).openReplica(spec));
        assertThat(open(cluster, 1, ALONE)).isTrue();
        assertThat(write(cluster, cluster.awaitLeader(LATER), "set a 1").getOutcome())
            .isEqualTo(Outcome.OUTCOME_APPLIED);
      }
    }
  }

  /**
   * Cuts the power after the given number of disk operations, restarts the node, and returns
   * whether {@code done} succeeded.
   */
  private static boolean runUntilPowerLoss(
      RuntimeCluster cluster, int operations, CompletableFuture<Boolean> done) throws IOException {
    SimulatedDisk disk = cluster.nodes.get(1).disk;
    AtomicInteger left = new AtomicInteger(operations);
    disk.setFaults((_, _) -> {
      if (left.getAndDecrement() <= 0) {
        throw new IOException("no power");
      }
    });
    cluster.await("the end of the operation", done::isDone);
    disk.setFaults(SimulatedDisk.Faults.NONE);
    cluster.powerLoss(1);
    cluster.nodes.get(1).fatal.clear();
    cluster.start(1);
    return !done.isCompletedExceptionally();
  }

  @Test
  void aFullDiskFailsAnOpeningButNotTheNode() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      SimulatedDisk disk = cluster.nodes.get(1).disk;
      disk.setFaults((operation, path) -> {
        if (operation == SimulatedDisk.Operation.WRITE && path.contains("g" + LATER)) {
          throw new DiskFullException("no room");
        }
      });
      assertThatThrownBy(() -> open(cluster, 1, ALONE)).hasCauseInstanceOf(DiskFullException.class);
      disk.setFaults(SimulatedDisk.Faults.NONE);
      assertThat(open(cluster, 1, ALONE)).isTrue();
      assertThat(cluster.awaitLeader(LATER)).isEqualTo(1);
    }
  }

  /** A group left in the WAL would prevent the deletion of every later segment. */
  @Test
  void deletedGroupsLeaveNothingBehind() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      NodeRuntime node = node(cluster, 1);
      for (int group = 2; group < 2 + Integer.getInteger("flotilla.groups", 60); group++) {
        await(cluster, node.openReplica(cluster.spec(1, group, ALONE, true)));
        cluster.awaitLeader(group);
        cluster.awaitReply(
            cluster.client.command(node::submit, group, "set a " + "x".repeat(8_000)));
        await(cluster, node.deleteReplica(group, 0));
      }
      await(cluster, node.deleteReplica(RuntimeCluster.GROUP, 0));
      assertThat(node.storedGroups()).isEmpty();
      assertThat(node.metrics().groups()).isEmpty();
      assertThat(cluster.nodes.get(1).machines.values()).allMatch(machine -> machine.closed);
      assertThat(cluster.status(1).getWalBytes()).isLessThan(64 << 10);
    }
  }

  @Test
  void bootstrapNeedsNoRestart() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 3, 2)) {
      cluster.nodes.keySet().forEach(id -> cluster.wipe(id, false));
      cluster.startAll();
      for (int id = 1; id <= 3; id++) {
        assertThat(await(cluster, node(cluster, id).bootstrap())).isTrue();
      }
      cluster.write("set a 1");
      assertThat(cluster.awaitLeader(2)).isPositive();
      assertThat(BootstrapMarker.isSet(cluster.nodes.get(1).disk)).isFalse();
    }
  }

  @Test
  void eachInternalCommandGetsItsOwnEntryMarkedAsInternal() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      NodeRuntime node = node(cluster, cluster.awaitLeader(RuntimeCluster.GROUP));
      List<Long> requests =
          List.of(
              cluster.client.command(node::submit, 1, "set a 1"),
              cluster.client.command(node::submitOwn, 1, "set a 2"),
              cluster.client.command(node::submitOwn, 1, "set a 3"),
              cluster.client.command(node::submit, 1, "set a 4"));
      long first = cluster.awaitReply(requests.getFirst()).getIndex();
      long last = cluster.awaitReply(requests.getLast()).getIndex();
      assertThat(node.loop().view(1).log().entries(first, last))
          .map(entry -> CommandFrame.isFromClients(entry.payload()))
          .containsExactly(true, false, false, true);
    }
  }
}
