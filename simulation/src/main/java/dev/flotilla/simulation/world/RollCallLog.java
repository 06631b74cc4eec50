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

/** The roll calls that one process has sent, and the answers that it has had. */
public final class RollCallLog {
  /** More than a group can give while a read waits for another. */
  private static final int KEPT_ANSWERS = 4_000;

  /**
   * @param number of its roll call
   * @param arrivedAfter how many roll calls had been sent when it arrived
   */
  private record Answer(long number, long arrivedAfter, int node, Reply reply) {}

  private final Marks marks;
  private final Map<Integer, Deque<Answer>> answers = new TreeMap<>();
  private final Map<Integer, Leadership> leaderships = new TreeMap<>();
  private long sent;

  RollCallLog(Marks marks) {
    this.marks = marks;
  }

  public long sent() {
    return sent;
  }

  /** Returns what takes the reply. */
  Consumer<Reply> sending(int node, int group, ByteString request) {
    long number = ++sent;
    return reply -> {
      if (reply.getOutcome() == Outcome.OUTCOME_APPLIED) {
        mark(node, group, request, reply);
        Deque<Answer> kept = answers.computeIfAbsent(group, _ -> new ArrayDeque<>());
        kept.addFirst(new Answer(number, sent, node, reply.toBuilder().clearResult().build()));
        if (kept.size() > KEPT_ANSWERS) {
          kept.removeLast();
        }
      }
    };
  }

  private void mark(int node, int group, ByteString request, Reply reply) {
    Leadership known = leaderships.getOrDefault(group, Leadership.getDefaultInstance());
    if (!reply.hasLeadership()) {
      marks.hitIf(
          known.getVotersList().stream()
              .anyMatch(it -> it.getNode() == node && !isReplicaOf(it, reply)),
          Mark.ROLL_CALL_MET_ANOTHER_REPLICA);
      return;
    }
    leaderships.put(group, reply.getLeadership());
    marks.hitIf(reply.getLeadership().getOutgoingVotersCount() > 0, Mark.ROLL_CALL_OF_JOINT_VOTERS);
    JournalPage page = Protobufs.parse(JournalPage.parser(), reply.getResult());
    if (!page.getContinues() && known.getNumber() == reply.getLeadership().getNumber()) {
      boolean isSame =
          page.getJournal() == Protobufs.parse(ReadJournal.parser(), request).getJournal();
      marks.hit(isSame ? Mark.CURSOR_OVERRUN : Mark.JOURNAL_BEGUN_ANEW);
    }
    marks.hitIf(
        page.getRecordsList().stream()
            .anyMatch(it -> it.getState() == JournalRecord.State.STATE_UNAVAILABLE),
        Mark.KEY_LEFT_OUT_OF_ROLL_CALL);
  }

  private static boolean isReplicaOf(Voter voter, Reply reply) {
    return voter.getIncarnation() == reply.getIncarnation();
  }

  /**
   * A read has been answered. Without this evidence it is wrong only if a leader was deposed at
   * that very moment, which few runs would show.
   *
   * @param since how many roll calls had been {@link #sent} when it arrived
   */
  public void requireConfirmed(int group, long since) {
    List<Answer> later =
        answers.getOrDefault(group, new ArrayDeque<>()).stream()
            .takeWhile(answer -> answer.arrivedAfter > since)
            .filter(answer -> answer.number > since)
            .toList();
    for (Answer leader : later) {
      Leadership named = leader.reply.getLeadership();
      if (agree(named.getVotersList(), leader, later)
          && (named.getOutgoingVotersCount() == 0
              || agree(named.getOutgoingVotersList(), leader, later))) {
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

  private static boolean agree(List<Voter> voters, Answer leader, List<Answer> answers) {
    Predicate<Voter> agrees =
        voter ->
            voter.getNode() == leader.node
                || answers.stream()
                    .anyMatch(answer ->
                        answer.node == voter.getNode()
                            && isReplicaOf(voter, answer.reply)
                            && answer.reply.getTerm() <= leader.reply.getTerm());
    return voters.stream().filter(agrees).count() > voters.size() / 2;
  }
}
