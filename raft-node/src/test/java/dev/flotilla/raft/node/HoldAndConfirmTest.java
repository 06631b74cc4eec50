package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.source.v1.Confirmation;
import dev.flotilla.proto.source.v1.HoldReply;
import dev.flotilla.proto.source.v1.HoldRequest;
import dev.flotilla.proto.source.v1.LogEnd;
import dev.flotilla.proto.source.v1.ReleaseReply;
import dev.flotilla.proto.source.v1.ReleaseRequest;
import dev.flotilla.proto.source.v1.Verdict;
import dev.flotilla.raft.BackupHandler;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a leader's part in a consistent cut: blocking writes, then releasing them and confirming
 * its log position.
 */
final class HoldAndConfirmTest {
  private RuntimeCluster cluster;
  private int leader;

  @BeforeEach
  void start() throws IOException {
    cluster = RuntimeCluster.ofThree();
    cluster.write("set a 1");
    leader = cluster.awaitLeader(GROUP);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private HoldReply hold(int node, int limitMillis) {
    return cluster.await(
        cluster.backup(node).hold(HoldRequest.newBuilder().setLimitMillis(limitMillis).build()));
  }

  private LogEnd hold(int limitMillis) {
    return hold(leader, limitMillis).getLeads(0);
  }

  private CompletableFuture<ReleaseReply> startRelease(LogEnd end) {
    return cluster.backup(leader).release(ReleaseRequest.newBuilder().addConfirm(end).build());
  }

  private Confirmation release(LogEnd end) {
    return cluster.await(startRelease(end)).getConfirmations(0);
  }

  private long lastIndex() {
    return cluster.replica(leader, GROUP).getLastIndex();
  }

  @Test
  void writesWaitForTheReleaseAndReadsGoOn() {
    long hash = cluster.hashedReplica(leader, GROUP).getStateHash();
    LogEnd end = hold(500);
    long write = cluster.command(leader, "set a 2");
    assertThat(cluster.read("get a")).isEqualTo("1");
    cluster.run(400);
    assertThat(cluster.client.isAnswered(write)).isFalse();

    Confirmation confirmation = release(end);
    assertThat(confirmation.getVerdict()).isEqualTo(Verdict.VERDICT_CONFIRMED);
    assertThat(confirmation.getStateHash()).isEqualTo(hash);
    assertThat(cluster.awaitReply(write).getIndex()).isEqualTo(end.getIndex() + 1);
  }

  @Test
  void theConfirmedStateHashExcludesEntriesAfterTheHeldPosition() {
    cluster.network.isolate(leader);
    cluster.command(leader, "set a 2");
    cluster.run(2);
    LogEnd end = hold(500);
    cluster.command(leader, "set a 3");
    cluster.run(2);
    CompletableFuture<ReleaseReply> released = startRelease(end);
    cluster.run(2);
    assertThat(released).isNotDone();

    cluster.network.heal();
    Confirmation confirmation = cluster.await(released).getConfirmations(0);
    assertThat(confirmation.getVerdict()).isEqualTo(Verdict.VERDICT_CONFIRMED);
    assertThat(cluster.read("get a")).isEqualTo("3");
    assertThat(confirmation.hasStateHash()).isTrue();
    assertThat(confirmation.getStateHash())
        .isNotEqualTo(cluster.hashedReplica(leader, GROUP).getStateHash());
  }

  @Test
  void anExpiredHoldReleasesWritesAndInvalidatesTheCut() {
    LogEnd end = hold(20);
    long write = cluster.command(leader, "set a 2");
    cluster.run(15);
    assertThat(lastIndex()).isEqualTo(end.getIndex());
    // A second coordinator does not prolong the hold.
    hold(500);
    cluster.run(15);
    assertThat(cluster.client.reply(write).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    assertThat(release(end).getVerdict()).isEqualTo(Verdict.VERDICT_LOG_GREW);
  }

  @Test
  void anIdleLeaderStillConfirmsAfterTheHoldExpires() {
    LogEnd end = hold(20);
    cluster.run(300);
    assertThat(release(end).getVerdict()).isEqualTo(Verdict.VERDICT_CONFIRMED);
  }

  @Test
  void noHoldOutlastsTheNodesOwnLimit() {
    hold(-1);
    long write = cluster.command(leader, "set a 2");
    cluster.run(BackupHandler.MAX_HOLD_MILLIS + 20);
    assertThat(cluster.client.reply(write).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
  }

  @Test
  void aZeroDurationHoldBlocksNoWritesAndAFollowerReportsNoLogEnd() {
    assertThat(hold(cluster.followerOf(leader), 500).getLeadsList()).isEmpty();
    LogEnd end = hold(0);
    cluster.command(leader, "set a 2");
    cluster.step();
    assertThat(lastIndex()).isEqualTo(end.getIndex() + 1);
  }

  @Test
  void anExpiryWaitsForTheReleaseToo() {
    cluster.write("ttl b 1 100");
    LogEnd end = hold(900);
    cluster.run(800);
    assertThat(release(end).getVerdict()).isEqualTo(Verdict.VERDICT_CONFIRMED);
    cluster.await("the sweep", () -> lastIndex() > end.getIndex());
  }

  @Test
  void aLeaderWithoutAQuorumDoesNotConfirm() {
    LogEnd end = hold(1_000);
    cluster.network.isolate(leader);
    assertThat(release(end).getVerdict()).isEqualTo(Verdict.VERDICT_NOT_LEADER);
  }

  @Test
  void aLeaderThatStepsDownRejectsHeldWritesAtOnce() {
    hold(1_000);
    long write = cluster.command(leader, "set a 3");
    cluster.step();
    cluster.await(
        cluster
            .nodes
            .get(leader)
            .assembly()
            .transferLeadership(TransferLeadershipRequest.getDefaultInstance()));
    cluster.step();
    Reply reply = cluster.client.reply(write);
    assertThat(reply.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
  }

  @Test
  void aPositionOfAnotherTermIsNotConfirmed() {
    LogEnd end = hold(500);
    assertThat(release(end.toBuilder().setTerm(end.getTerm() - 1).build()).getVerdict())
        .isEqualTo(Verdict.VERDICT_NOT_LEADER);
  }

  @Test
  void deletingAReplicaAnswersHeldWritesAndThePendingConfirmation() {
    cluster.network.isolate(leader);
    CompletableFuture<ReleaseReply> released = startRelease(hold(500));
    hold(500);
    long write = cluster.command(leader, "set a 2");
    cluster.step();
    cluster.await(cluster.nodes.get(leader).assembly().deleteReplica(GROUP, 0));
    assertThat(cluster.client.reply(write).getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
    assertThat(cluster.await(released).getConfirmations(0).getVerdict())
        .isEqualTo(Verdict.VERDICT_NOT_LEADER);
  }
}
