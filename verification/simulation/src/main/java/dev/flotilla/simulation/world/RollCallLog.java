package dev.flotilla.simulation.world;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.JournalRecord;
import dev.flotilla.proto.kv.v1.ReadJournal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Records the roll calls that one simulated process has sent and the replies that it has received,
 * to check that every cached read was confirmed. A roll call is the balancer's ReadIndex-style
 * quorum check. The leader's reply includes a {@link Leadership} (its voters and a random number
 * that identifies its term), and a page of its log of changed keys ("journal" on the wire), which
 * the cache must invalidate.
 */
public final class RollCallLog {
  /**
   * The number of replies kept per group, which is more than one group can send while a read waits
   * for another group.
   */
  private static final int MAX_REPLIES = 4_000;

  /**
   * A reply to a roll call.
   *
   * @param number the sequence number of the roll call
   * @param arrivedAfter the number of roll calls that had been sent when the reply arrived
   */
  private record ReceivedReply(long number, long arrivedAfter, int node, Reply reply) {}

  private final CoverageMarks marks;
  private final Map<Integer, Deque<ReceivedReply>> replies = new TreeMap<>();
  private final Map<Integer, Leadership> leaderships = new TreeMap<>();
  private long sentCount;

  RollCallLog(CoverageMarks marks) {
    this.marks = marks;
  }

  public long sentCount() {
    return sentCount;
  }

  /** Records an outgoing roll call, and returns the callback that records its reply. */
  Consumer<Reply> recordSend(int node, int group, ByteString request) {
    long number = ++sentCount;
    return reply -> {
      if (reply.getOutcome() == Outcome.OUTCOME_APPLIED) {
        recordCoverage(node, group, request, reply);
        Deque<ReceivedReply> kept = replies.computeIfAbsent(group, _ -> new ArrayDeque<>());
        kept.addFirst(
            new ReceivedReply(number, sentCount, node, reply.toBuilder().clearResult().build()));
        if (kept.size() > MAX_REPLIES) {
          kept.removeLast();
        }
      }
    };
  }

  /**
   * Counts the noteworthy situations in a reply as coverage marks, which show what the simulation
   * has reached.
   */
  private void recordCoverage(int node, int group, ByteString request, Reply reply) {
    Leadership known = leaderships.getOrDefault(group, Leadership.getDefaultInstance());
    if (!reply.hasLeadership()) {
      marks.hitIf(
          known.getVotersList().stream()
              .anyMatch(it -> it.getNode() == node && !isReplicaOf(it, reply)),
          CoverageMark.ROLL_CALL_MET_ANOTHER_REPLICA);
      return;
    }
    leaderships.put(group, reply.getLeadership());
    marks.hitIf(
        reply.getLeadership().getOutgoingVotersCount() > 0, CoverageMark.ROLL_CALL_OF_JOINT_VOTERS);
    JournalPage page = Protobufs.parse(JournalPage.parser(), reply.getResult());
    // If the page does not continue from the request's cursor, the log has either dropped that
    // position or been restarted.
    if (!page.getContinues() && known.getNumber() == reply.getLeadership().getNumber()) {
      boolean isSameLog =
          page.getJournal() == Protobufs.parse(ReadJournal.parser(), request).getJournal();
      marks.hit(isSameLog ? CoverageMark.CURSOR_OVERRUN : CoverageMark.JOURNAL_BEGUN_ANEW);
    }
    // A key is unavailable if it is locked, or if the group does not serve its slot.
    marks.hitIf(
        page.getRecordsList().stream()
            .anyMatch(it -> it.getState() == JournalRecord.State.STATE_UNAVAILABLE),
        CoverageMark.KEY_LEFT_OUT_OF_ROLL_CALL);
  }

  /**
   * Returns whether the reply has the voter's incarnation, a random id that changes when a replica
   * loses its data.
   */
  private static boolean isReplicaOf(Voter voter, Reply reply) {
    return voter.getIncarnation() == reply.getIncarnation();
  }

  /**
   * Checks that a leader and a majority of its voters replied to roll calls sent after a cached
   * read began. An unconfirmed read returns a wrong value only if the leader is deposed at that
   * very moment, so checking values alone would rarely find the bug.
   *
   * @param since the value of {@link #sentCount} when the read began
   */
  public void requireConfirmed(int group, long since) {
    List<ReceivedReply> later =
        replies.getOrDefault(group, new ArrayDeque<>()).stream()
            .takeWhile(received -> received.arrivedAfter > since)
            .filter(received -> received.number > since)
            .toList();
    for (ReceivedReply leader : later) {
      Leadership leadership = leader.reply.getLeadership();
      if (majorityConfirms(leadership.getVotersList(), leader, later)
          && (leadership.getOutgoingVotersCount() == 0
              || majorityConfirms(leadership.getOutgoingVotersList(), leader, later))) {
        return;
      }
    }
    throw new Violation(
        "a leader and a majority of its voters confirm a cached read",
        "g%d has since given %s"
            .formatted(
                group,
                later.stream()
                    .map(it -> "n" + it.node + " " + Protobufs.oneLine(it.reply))
                    .toList()));
  }

  private static boolean majorityConfirms(
      List<Voter> voters, ReceivedReply leader, List<ReceivedReply> replies) {
    Predicate<Voter> confirms =
        voter ->
            voter.getNode() == leader.node
                || replies.stream()
                    .anyMatch(received ->
                        received.node == voter.getNode()
                            && isReplicaOf(voter, received.reply)
                            && received.reply.getTerm() <= leader.reply.getTerm());
    return voters.stream().filter(confirms).count() > voters.size() / 2;
  }
}
