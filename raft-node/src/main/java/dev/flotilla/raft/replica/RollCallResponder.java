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
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Answers roll calls for one replica. A roll call is a ReadIndex-style quorum check that a client
 * performs itself: it queries the leader and a majority of the voters, identified by incarnation,
 * for their terms. If all report the leader's term, no newer leader existed when it began to ask.
 *
 * <p>Roll calls are answered on the network threads, so they wait neither for the event loop nor
 * for its fsync. This is safe only if no other party learns of a term, commit index, membership or
 * reading of the group's clock before this class does. For example, a replica that has voted for a
 * new leader must not confirm the old one by still reporting the old term. So the event loop
 * {@linkplain #publish publishes} these values before it carries out each output of the Raft core.
 */
public final class RollCallResponder {
  /**
   * The state for the network threads. {@code leadership} is null unless this replica leads and has
   * committed an entry of its term.
   */
  private record PublishedState(long term, @Nullable Leadership leadership, long commitIndex) {}

  private final CoreView core;
  private final long incarnation;

  private final LeaderClock clock;

  private final StateMachineHandle stateMachine;
  private final ApplyExecutor applier;
  private final RandomGenerator random;
  private final IntSupplier level;
  private volatile PublishedState published = new PublishedState(0, null, 0);

  /**
   * Whether the replica has stopped. Written while synchronized, so that no query is submitted
   * after the state machine is closed.
   */
  private volatile boolean stopped;

  // Confined to the node's event loop thread.
  private Membership publishedMembership = Membership.EMPTY;

  /**
   * A random id that is renewed each time this replica becomes the leader, by which clients
   * distinguish periods of leadership even if a term repeats after a restore.
   */
  private long leadershipId;

  RollCallResponder(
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
    this.level = context.env.level();
    // A group may be opened again in this process, and must then generate different leadership ids.
    this.random =
        context.env.random().stream("leadership/g" + stateMachine.group + "/" + context.nowNanos);
    publish();
  }

  /** Makes the current Raft state visible to the network threads. Called only by the event loop. */
  @SuppressWarnings("ReferenceEquality") // hot path, and memberships are immutable
  void publish() {
    PublishedState before = published;
    long term = core.term();
    Leadership leadership = before.leadership;
    if (!core.isEstablishedLeader()) {
      if (term != before.term || leadership != null) {
        published = new PublishedState(term, null, 0);
      }
      return;
    }
    if (leadership == null || term != before.term) {
      leadershipId = random.nextLong();
      leadership = describe(core.membership());
    } else if (core.membership() != publishedMembership) {
      leadership = describe(core.membership());
    } else if (core.commitIndex() == before.commitIndex) {
      return;
    }
    published = new PublishedState(term, leadership, core.commitIndex());
  }

  private Leadership describe(Membership membership) {
    publishedMembership = membership;
    return Leadership.newBuilder()
        .setNumber(leadershipId)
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

  /** Stops answering. Must be called before the state machine is closed. */
  synchronized void stop() {
    stopped = true;
  }

  /**
   * Answers a roll call, from any thread. An empty request queries only a voter's term; any other
   * is a query for the leader's state machine. The reply is buffered, so the caller must then flush
   * the stream on which the request arrived.
   */
  public void answer(ClientCall call) {
    PublishedState current = published;
    Reply.Builder reply =
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_APPLIED)
            .setTerm(current.term)
            .setIncarnation(incarnation);
    if (stopped) {
      refuse(call, ErrorCode.ERROR_CODE_SHUTTING_DOWN, "this replica has stopped");
    } else if (call.bytes() == 0) {
      call.answer(reply);
    } else if (current.leadership == null) {
      refuse(call, ErrorCode.ERROR_CODE_NOT_LEADER, "not the leader");
    } else {
      reply.setLeadership(current.leadership);
      answerAsLeader(call, reply, current.commitIndex);
    }
  }

  /**
   * Answers once {@code commitIndex} is applied. A client may already have seen a committed entry
   * through a watch, and must not then read an older state. If the state machine cannot answer
   * immediately on this thread, the query is queued for the thread that applies entries.
   */
  private void answerAsLeader(ClientCall call, Reply.Builder reply, long commitIndex) {
    Optional<byte[]> result =
        stateMachine.machine.tryRollCall(
            call.body().toByteArray(), commitIndex, clock.publishedMillis());
    // Read the time afterwards, so that it is no earlier than the state in the result.
    reply.setGroupMillis(clock.publishedMillis());
    reply.setAheadMillis(clock.publishedAheadMillis(level.getAsInt()));
    if (result.isPresent()) {
      stateMachine.metrics.reads.incrementAndGet();
      call.answer(reply.setResult(UnsafeByteOperations.unsafeWrap(result.get())));
      return;
    }
    // These fields are merged into the reply once the query has succeeded.
    call.setReplyFields(reply.build());
    // Long.MAX_VALUE means that the query does not depend on the end of a read lease.
    ApplierWork.Query query =
        new ApplierWork.Query(
            stateMachine.group,
            List.of(call),
            commitIndex,
            reply.getTerm(),
            Long.MAX_VALUE,
            QueryTime.at(reply.getGroupMillis()));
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
