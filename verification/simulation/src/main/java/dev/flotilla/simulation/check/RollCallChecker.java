package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Checks the nodes' replies to roll calls, the ReadIndex-style quorum checks by which a balancer
 * confirms the leader before serving cached reads. A reply must reflect every term that the node
 * has voted in, and every commit that a leader has already made visible.
 */
final class RollCallChecker {
  /**
   * The highest commit index that a leader has made visible, by sending or applying it, and that
   * leader's term.
   */
  private record VisibleCommit(long index, long term) {}

  private static final VisibleCommit NO_COMMIT = new VisibleCommit(0, 0);

  /** The simulation run, whose coverage marks count the noteworthy situations that it reaches. */
  private final World world;

  private final Map<Integer, VisibleCommit> visibleCommits = new TreeMap<>();

  RollCallChecker(World world) {
    this.world = world;
  }

  /**
   * Records and checks an outgoing Raft message. Called in the middle of the node's event-loop
   * iteration.
   */
  void onSend(Host host, RaftMessage message) {
    recordCommit(
        message.getGroup(), message.getAppendEntries().getCommitIndex(), message.getTerm());
    recordCommit(message.getGroup(), message.getHeartbeat().getCommitIndex(), message.getTerm());
    if (world.hasReadCaches()
        && (message.hasVoteRequest() || message.getVoteReply().getGranted())) {
      requireTerm(host, message.getGroup(), message.getTerm());
    }
  }

  void recordCommit(int group, long index, long term) {
    if (index > visibleCommits.getOrDefault(group, NO_COMMIT).index) {
      visibleCommits.put(group, new VisibleCommit(index, term));
    }
  }

  /**
   * Sends the node a roll call, and checks that a successful ({@code APPLIED}) reply reports at
   * least this term.
   */
  private static void requireTerm(Host host, int group, long term) {
    Request.Builder call =
        Request.newBuilder()
            .setGroup(group)
            .setQuery(ByteString.EMPTY)
            .setConsistency(ReadConsistency.READ_CONSISTENCY_ROLL_CALL);
    List<Reply> replies = new ArrayList<>();
    ClientChannel channel =
        new ClientChannel() {
          @Override
          public void reply(Reply reply) {
            replies.add(reply);
          }

          @Override
          public void flush() {}
        };
    host.runtime().submit(channel, RequestBatch.newBuilder().addRequests(call).build());
    Reply reply = replies.getFirst();
    if (reply.getOutcome() == Outcome.OUTCOME_APPLIED && reply.getTerm() < term) {
      throw new Violation(
          "a replica shows a term before it votes in it",
          "n%d of g%d votes in %d, and shows %d"
              .formatted(host.id(), group, term, reply.getTerm()));
    }
  }

  /** Records the arrival of a roll call, and returns a callback that checks the reply. */
  Consumer<Reply> onArrival(Host host, int group) {
    VisibleCommit before = visibleCommits.getOrDefault(group, NO_COMMIT);
    return reply -> {
      StateMachine machine = host.stateMachine(group);
      // Only a leader's reply has the leadership field.
      if (!reply.hasLeadership() || machine == null) {
        return;
      }
      if (reply.getTerm() < before.term) {
        world.coverage().hit(CoverageMark.ROLL_CALL_AT_DEPOSED_LEADER);
      } else if (machine.applied().index() < before.index) {
        throw new Violation(
            "a roll call sees what was committed before",
            "n%d of g%d answers from %s after %s"
                .formatted(host.id(), group, machine.applied(), before));
      }
    };
  }
}
