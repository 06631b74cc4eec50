package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.wire.MessageCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** H30: a failing component stops and reports its failure, while everything else keeps running. */
final class ContainmentTest {

  @Test
  void aStateMachineThatThrowsStopsItsReplicaAndNoOther() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 2)) {
      cluster.startAll();
      cluster.awaitLeader(1);
      cluster.awaitLeader(2);
      NodeRuntime node = cluster.nodes.get(1).assembly();
      long before = cluster.client.command(node::submit, 1, "set a 1");
      long boom = cluster.client.command(node::submit, 1, "boom");
      cluster.await("an answer", () -> cluster.client.isAnswered(boom));

      // Both commands were in one log entry, so both callers get an unknown outcome.
      for (long id : List.of(before, boom)) {
        assertThat(cluster.client.reply(id).getOutcome()).isEqualTo(Outcome.OUTCOME_UNKNOWN);
        assertThat(cluster.client.reply(id).getError())
            .isEqualTo(ErrorCode.ERROR_CODE_REPLICA_FAILED);
      }
      cluster.run(10);
      Reply after = cluster.awaitReply(cluster.client.command(node::submit, 1, "set a 2"));
      assertThat(after.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
      assertThat(after.getError()).isEqualTo(ErrorCode.ERROR_CODE_REPLICA_FAILED);
      ReplicaStatus failed = cluster.hashedReplica(1, 1);
      assertThat(failed.getRole()).isEqualTo(Role.ROLE_FAILED);
      assertThat(failed.getFailure()).contains("boom");

      Reply other = cluster.awaitReply(cluster.client.command(node::submit, 2, "set a 1"));
      assertThat(other.getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
      assertThat(cluster.nodes.get(1).fatal).isEmpty();
    }
  }

  /**
   * H21: if the leader's message would truncate committed entries, the Raft core rejects it and the
   * replica fails. The same message from another incarnation has no effect.
   */
  @Test
  void aRaftInvariantViolationFailsOnlyItsOwnReplica() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 3, 2)) {
      cluster.startAll();
      cluster.write("set a 1");
      int leader = cluster.awaitLeader(1);
      cluster.awaitLeader(2);
      cluster.awaitEqualStates(1);
      int follower = cluster.followerOf(leader);
      long term = cluster.replica(leader, 1).getTerm();
      NodeRuntime node = cluster.nodes.get(follower).assembly();
      Entry other = new Entry(1, term + 1, EntryKind.NOOP, 0, new byte[0]);
      Message impossible =
          new Message.AppendEntries(leader, follower, term + 1, 0, 0, 0, 0, List.of(other));
      long incarnation = cluster.replica(leader, 1).getIncarnation();
      for (long sender : new long[] {incarnation + 1, incarnation}) {
        assertThat(cluster.replica(follower, 1).getRole()).isEqualTo(Role.ROLE_FOLLOWER);
        RaftMessage message = MessageCodec.encode(1, impossible, sender, 0);
        node.receiver().onMessages(leader, MessageBatch.newBuilder().addMessages(message).build());
        cluster.run(10);
      }

      assertThat(cluster.replica(follower, 1).getRole()).isEqualTo(Role.ROLE_FAILED);
      assertThat(cluster.replica(follower, 2).getRole()).isNotEqualTo(Role.ROLE_FAILED);
      Reply refused = cluster.awaitReply(cluster.command(follower, "set a 2"));
      assertThat(refused.getError()).isEqualTo(ErrorCode.ERROR_CODE_REPLICA_FAILED);
      cluster.write("set a 3");
    }
  }

  @Test
  void anEventLoopFailureCompletesEachAdminRequestOnce() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 2)) {
      cluster.startAll();
      NodeRuntime node = cluster.nodes.get(1).assembly();
      ChangeMembersRequest change = ChangeMembersRequest.newBuilder().setGroup(99).build();
      List<String> ends = new ArrayList<>();
      node.changeMembers(change, end -> ends.add(end.getMessage()));
      // The event loop throws when it looks up a null group id.
      CompletableFuture<NodeStatus> failing = node.statusOf(Collections.singleton(null));
      CompletableFuture<NodeStatus> behind = node.status(false);
      node.changeMembers(change, end -> ends.add(end.getMessage()));

      cluster.step();

      assertThat(cluster.nodes.get(1).fatal).hasSize(1);
      assertThat(failing).isCompletedExceptionally();
      assertThat(behind).isCompletedExceptionally();
      assertThat(ends).containsExactly("this node does not host group 99", "this node failed");
    }
  }
}
