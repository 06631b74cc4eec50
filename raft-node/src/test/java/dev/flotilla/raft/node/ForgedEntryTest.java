package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.request.CommandFrame;
import dev.flotilla.raft.wire.MessageCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Impersonates the leader to send a follower an entry that is not in the leader's log. */
final class ForgedEntryTest {

  @Test
  void aReplicaWithAForgedEntryStopsAndRejoinsAsANewIncarnation() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      cluster.write("set a true");
      int leader = cluster.awaitLeader(GROUP);
      cluster.awaitEqualStates(GROUP);
      int victim = cluster.followerOf(leader);
      long before = cluster.replica(victim, GROUP).getIncarnation();
      forge(cluster, leader, victim);
      cluster.await("the forged value", () -> read(cluster, victim).equals("forged"));

      cluster.write("set b 1");
      cluster.await("the end of its node", () -> !cluster.nodes.get(victim).fatal.isEmpty());

      assertThat(cluster.nodes.get(victim).fatal).singleElement().asString().startsWith("70 ");
      assertThat(cluster.awaitLeader(GROUP)).isEqualTo(leader);
      cluster.kill(victim);
      cluster.nodes.get(victim).fatal.clear();
      cluster.start(victim);
      cluster.await(
          "its admission as a new voter",
          () ->
              cluster.replica(leader, GROUP).getMembersList().stream()
                  .filter(MemberStatus::getVoter)
                  .anyMatch(
                      member -> member.getNode() == victim && member.getIncarnation() != before));
      cluster.awaitEqualStates(GROUP);
      assertThat(read(cluster, victim)).isEqualTo("true");
    }
  }

  private static String read(RuntimeCluster cluster, int node) {
    byte[] query = "get a".getBytes(StandardCharsets.UTF_8);
    return new String(
        cluster.nodes.get(node).machines.get(GROUP).query(query, 0), StandardCharsets.UTF_8);
  }

  private static void forge(RuntimeCluster cluster, int leader, int victim) {
    ReplicaStatus status = cluster.replica(leader, GROUP);
    long last = status.getLastIndex();
    byte[] payload = CommandFrame.encode(List.of(ByteString.copyFromUtf8("set a forged")));
    Entry entry = new Entry(last + 1, status.getTerm(), EntryKind.COMMAND, 0, payload);
    Message append =
        new Message.AppendEntries(
            leader, victim, status.getTerm(), last, status.getTerm(), 0, last + 1, List.of(entry));
    RaftMessage message = MessageCodec.encode(GROUP, append, status.getIncarnation(), 0);
    cluster
        .nodes
        .get(victim)
        .assembly()
        .receiver()
        .onMessages(leader, MessageBatch.newBuilder().addMessages(message).build());
  }
}
