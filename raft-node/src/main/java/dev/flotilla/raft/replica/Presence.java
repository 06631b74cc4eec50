package dev.flotilla.raft.replica;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.apply.ApplyExecutor;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.core.CoreView;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.RaftCore;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Answers a replica's roll calls on the network's threads, so that they wait neither for the loop
 * nor for its fsync. A client that has the answers of the leader and of a majority of its voters,
 * all to calls that it sent after some moment, has done what {@code ReadIndex} does for that
 * moment.
 *
 * <p>That holds only if nobody learns of a term, a commit index, a membership or a time before this
 * class does. So the loop {@linkplain #publish publishes} them ahead of each effect.
 */
public final class Presence {
  /**
   * @param leadership null unless it leads, and has committed an entry of this term
   */
  private record Published(long term, @Nullable Leadership leadership, long commitIndex) {}

  private final CoreView core;
  private final long incarnation;
  private final LeaderClock clock;
  private final StateMachineHandle stateMachine;
  private final ApplyExecutor applier;
  private final RandomGenerator random;
  private volatile Published published = new Published(0, null, 0);

  /** Written under the monitor, so that no work follows the closing of the state machine. */
  private volatile boolean stopped;

  // The loop's thread only.
  private Membership namedMembership = Membership.EMPTY;
  private long leadershipNumber;

  Presence(
      ReplicaContext context,
      RaftCore core,
      long incarnation,
      LeaderClock clock,
      StateMachineHandle stateMachine) {
    this.core = new CoreView(core);
    this.incarnation = incarnation;
    this.clock = clock;
    this.stateMachine = stateMachine;
    this.applier = context.applier;
    // A group may be opened again in this process, and must then draw other numbers.
    this.random =
        context.env.random().stream("leadership/g" + stateMachine.group + "/" + context.nowNanos);
    publish();
  }

  /** The loop's thread only. */
  @SuppressWarnings("ReferenceEquality") // it runs for each effect, and a membership is immutable
  void publish() {
    Published before = published;
    long term = core.term();
    Leadership leadership = before.leadership;
    if (!core.isEstablishedLeader()) {
      if (term != before.term || leadership != null) {
        published = new Published(term, null, 0);
      }
      return;
    }
    if (leadership == null || term != before.term) {
      leadershipNumber = random.nextLong();
      leadership = describe(core.membership());
    } else if (core.membership() != namedMembership) {
      leadership = describe(core.membership());
    } else if (core.commitIndex() == before.commitIndex) {
      return;
    }
    published = new Published(term, leadership, core.commitIndex());
  }

  private Leadership describe(Membership membership) {
    namedMembership = membership;
    return Leadership.newBuilder()
        .setNumber(leadershipNumber)
        .addAllVoters(voters(membership, membership.voters()))
        .addAllOutgoingVoters(voters(membership, membership.outgoingVoters()))
        .build();
  }

  private static List<Voter> voters(Membership membership, Set<Integer> nodes) {
    return nodes.stream()
        .map(node ->
            Voter.newBuilder().setNode(node).setIncarnation(membership.incarnationOf(node)).build())
        .toList();
  }

  /** The replica has failed or is closed. Call it before its state machine is closed. */
  synchronized void stop() {
    stopped = true;
  }

  /** Any thread. The caller flushes the call's channel. */
  public void answer(ClientCall call) {
    Published now = published;
    Reply.Builder reply =
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_APPLIED)
            .setTerm(now.term)
            .setIncarnation(incarnation);
    if (stopped) {
      refuse(call, ErrorCode.ERROR_CODE_SHUTTING_DOWN, "this replica has stopped");
    } else if (call.bytes() == 0) {
      call.answer(reply);
    } else if (now.leadership == null) {
      refuse(call, ErrorCode.ERROR_CODE_NOT_LEADER, "not the leader");
    } else {
      reply.setLeadership(now.leadership);
      answerAsLeader(call, reply, now.commitIndex);
    }
  }

  /** A watch may have shown a committed entry already, so the answer waits until it is applied. */
  private void answerAsLeader(ClientCall call, Reply.Builder reply, long commitIndex) {
    Optional<byte[]> result =
        stateMachine.machine.tryRollCall(call.body().toByteArray(), commitIndex);
    reply.setGroupMillis(clock.publishedMillis()); // no earlier than the state that it shows
    if (result.isPresent()) {
      stateMachine.metrics.reads.incrementAndGet();
      call.answer(reply.setResult(UnsafeByteOperations.unsafeWrap(result.get())));
      return;
    }
    call.prepare(reply.build());
    ApplierWork.Query query =
        new ApplierWork.Query(
            stateMachine.group,
            List.of(call),
            commitIndex,
            reply.getTerm(),
            Long.MAX_VALUE,
            reply.getGroupMillis());
    synchronized (this) {
      if (!stopped) {
        applier.submit(query);
        return;
      }
    }
    refuse(call, ErrorCode.ERROR_CODE_SHUTTING_DOWN, "this replica has stopped");
  }

  private static void refuse(ClientCall call, ErrorCode error, String message) {
    call.answer(ReplyOutbox.refusal(Outcome.OUTCOME_NOT_APPLIED, error, message));
  }
}
