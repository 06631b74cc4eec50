package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;

/** A node that has just restarted leads only if no other can. Each repetition has its own seed. */
final class WarmSuccessorTest {
  private RuntimeCluster cluster;
  private int leader;
  private int cold;
  private int warm;

  @BeforeEach
  void restartAFollower(RepetitionInfo repetition) throws IOException {
    cluster = new RuntimeCluster(repetition.getCurrentRepetition(), 3, 1).startAll();
    leader = cluster.awaitLeader(RuntimeCluster.GROUP);
    cold = cluster.followerOf(leader);
    warm = 1 + 2 + 3 - leader - cold;
    cluster.run(5_000);
    cluster.kill(cold);
    cluster.start(cold);
    cluster.run(1_000);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @RepeatedTest(8)
  void theWarmFollowerWinsTheElection() {
    cluster.kill(leader);
    assertThat(cluster.awaitLeaderOtherThan(leader)).isEqualTo(warm);
  }

  @RepeatedTest(2)
  void theWarmFollowerGetsATransfer() {
    transfer();
    assertThat(cluster.awaitLeaderOtherThan(leader)).isEqualTo(warm);
  }

  @RepeatedTest(2)
  void theColdFollowerGetsATransferWhenTheWarmOneIsGone() {
    cluster.kill(warm);
    cluster.write("set a 1");
    transfer();
    assertThat(cluster.awaitLeaderOtherThan(leader)).isEqualTo(cold);
  }

  private void transfer() {
    cluster
        .nodes
        .get(leader)
        .assembly()
        .transferLeadership(TransferLeadershipRequest.getDefaultInstance());
  }
}
