package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests a replica whose state machine has no room for the results of commands. */
final class DroppedResultsTest {
  private static final int GROUP = RuntimeCluster.GROUP;

  @Test
  void onlyTheLeaderKeepsResultsAndADroppedOneIsUnknown() throws IOException {
    try (RuntimeCluster cluster = RuntimeCluster.ofThree()) {
      int leader = cluster.awaitLeader(GROUP);
      cluster.nodes.get(leader).machines.get(GROUP).dropsResults = true;

      Reply reply = cluster.awaitReply(cluster.command(leader, "append a 1"));

      assertThat(reply.getOutcome()).isEqualTo(Outcome.OUTCOME_UNKNOWN);
      assertThat(reply.getError()).isEqualTo(ErrorCode.ERROR_CODE_OVERLOADED);
      assertThat(cluster.read("get a")).isEqualTo("1");
      cluster.awaitEqualStates(GROUP);
      cluster.nodes.forEach((id, node) ->
          assertThat(Long.signum(node.machines.get(GROUP).lastMaxResultBytes))
              .isEqualTo(id == leader ? 1 : 0));
    }
  }
}
