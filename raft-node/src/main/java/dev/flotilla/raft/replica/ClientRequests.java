package dev.flotilla.raft.replica;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.LeaderHint;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.apply.ApplierWork;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Effect.Refusal;
import dev.flotilla.raft.core.Input;
import dev.flotilla.raft.fsm.QueryTime;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.CommandFrame;
import dev.flotilla.raft.request.PendingProposals;
import dev.flotilla.raft.request.PendingProposals.Proposal;
import dev.flotilla.raft.request.PendingReads;
import dev.flotilla.raft.request.ReplyOutbox;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the client requests of one replica from arrival to reply, and batches them for the Raft
 * core. Every request is answered (hazard H31 in docs/internals/hazards.md):
 *
 * <ul>
 *   <li>not proposed: NOT_APPLIED, or the result of {@link StateMachine#screen};
 *   <li>proposed: APPLIED once the state machine has run the command, or UNKNOWN when the timeout
 *       passes, leadership is lost, or the replica stops;
 *   <li>queries: APPLIED with the result, or NOT_APPLIED, because they have no effect.
 * </ul>
 *
 * <p>Each entry and read gets a time from the {@link LeaderClock}. A quorum must have seen a read's
 * time, or a later leader could use an earlier time, and an expired key would reappear. For the
 * same reason a read judges expiry no later than at the timestamp of any command that it does not
 * see. A {@code ROLL_CALL} never reaches this class.
 */
final class ClientRequests {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private final ReplicaContext context;
  private final int group;
  private final GroupMetrics metrics;
  private final StateMachine stateMachine;
  private final LeaderClock leaderClock;
  private final PendingProposals proposals = new PendingProposals();
  private final PendingReads reads = new PendingReads();

  private final Supplier<Set<Integer>> voters;
  final Backpressure backpressure;

  private record HeldStep(ClientCall call, long dueNanos) {}

  /**
   * The background steps that wait for their time. They are held back here, because committed
   * entries cannot be reordered. The node's limit on in-flight requests bounds their number.
   */
  private final List<HeldStep> heldSteps = new ArrayList<>();

  private List<ClientCall> commands = new ArrayList<>();
  private List<ClientCall> queries = new ArrayList<>();
  private List<ClientCall> leaseQueries = new ArrayList<>();

  /** The commands that are delayed while a backup takes a cut, or null at other times. */
  private @Nullable List<ClientCall> delayed;

  /** The id of the next proposal or read, unique until the replica restarts. */
  private long nextId = 1;

  private LeaderHint leader = LeaderHint.getDefaultInstance();
  private boolean leading;
  private long term;

  /** Sent with stale reads, so that clients can avoid a replica that has lost its leader. */
  private Reply staleReadHint = Reply.getDefaultInstance();

  /** No confirmed read, of this leader or an earlier one, has judged expiry by a later time. */
  private long lastReadMillis;

  /** Whether the disk has space to apply committed entries. */
  private boolean hasSpace = true;

  ClientRequests(
      ReplicaContext context,
      StateMachineHandle handle,
      LeaderClock leaderClock,
      Supplier<Set<Integer>> voters) {
    this.voters = voters;
    this.backpressure = new Backpressure(context, handle.group, voters);
    this.context = context;
    this.group = handle.group;
    this.metrics = handle.metrics;
    this.stateMachine = handle.machine;
    this.leaderClock = leaderClock;
  }

  long nextId() {
    return nextId++;
  }

  void setLeadership(boolean leads, long currentTerm, LeaderHint hint) {
    leading = leads;
    term = currentTerm;
    leader = hint;
    staleReadHint = Reply.newBuilder().setLeader(hint.toBuilder().clearAddress()).build();
  }

  /** Keeps lease reads from going back behind the reads of earlier leaders. */
  void onElected() {
    lastReadMillis = leaderClock.millis();
  }

  void diskSpaceChanged(boolean available) {
    hasSpace = available;
  }

  /**
   * Returns whether the disk is too full for a command, in the log or in the state machine.
   * Commands that free space may use the reserve down to a critical level, and commands that free
   * space only later ({@code leadsToSpace}), such as setting a TTL, may use half of it.
   */
  boolean lacksSpaceFor(ByteString command) {
    if (!hasSpace) {
      return true;
    }
    if (!context.disk.isFull(context.nowNanos)) {
      return false;
    }
    if (context.disk.isCritical(context.nowNanos)) {
      return true;
    }
    byte[] bytes = command.toByteArray();
    return !stateMachine.freesSpace(bytes)
        && !(context.disk.hasHalfTheReserve(context.nowNanos) && stateMachine.leadsToSpace(bytes));
  }

  void add(ClientCall call) {
    call.onDequeued(context.nowNanos, context.syncedNanos);
    BackgroundKind kind = call.background();
    long waitNanos = kind != null && serves(call) ? reserveStep(kind) : 0;
    if (waitNanos > 0) {
      heldSteps.add(
          new HeldStep(call, Math.min(context.nowNanos + waitNanos, call.deadlineNanos())));
    } else {
      admitUnlessLagging(call);
    }
  }

  private boolean serves(ClientCall call) {
    return leading || call.kind() == ClientCall.Kind.STALE_QUERY;
  }

  private void admitUnlessLagging(ClientCall call) {
    if (call.kind() != ClientCall.Kind.COMMAND
        || call.isInternal()
        || !mayHoldCommands()
        || !backpressure.holds(call)) {
      admit(call);
    }
  }

  /** Otherwise a command is refused, and its client should learn that at once. */
  private boolean mayHoldCommands() {
    return leading && hasSpace;
  }

  /** Returns the nanoseconds until a background step may be proposed. */
  long reserveStep(BackgroundKind kind) {
    boolean isUrgent = kind.freesSpace() && context.disk.isLow(context.nowNanos);
    return context.budget.reserveStep(kind, context.leastBackgroundShare(voters.get()), isUrgent);
  }

  /** Admits the held requests whose time has come, and returns whether there were any. */
  boolean releaseDue() {
    boolean anyCommand = backpressure.release(mayHoldCommands(), this::admit);
    return releaseDueSteps() || anyCommand;
  }

  private boolean releaseDueSteps() {
    return !heldSteps.isEmpty()
        && heldSteps.removeIf(step -> {
          boolean isDue = !serves(step.call) || context.nowNanos - step.dueNanos >= 0;
          if (isDue) {
            admitUnlessLagging(step.call);
          }
          return isDue;
        });
  }

  private void admit(ClientCall call) {
    call.onQueued(context.nowNanos);
    if (call.isExpired(context.nowNanos)) {
      refuse(call, ErrorCode.ERROR_CODE_TIMEOUT, "the request waited too long and was dropped");
      return;
    }
    ClientCall.Kind kind = call.kind();
    if (!serves(call)) {
      refuse(call, ErrorCode.ERROR_CODE_NOT_LEADER, "not the leader");
      return;
    }
    if (term == 0 && call.minIndex() == 0) {
      // This replica waits for a restore or a leader, and its empty state would report every key as
      // absent. A read with minIndex is safe, because it waits until that index is applied.
      refuse(call, ErrorCode.ERROR_CODE_UNAVAILABLE, "this replica has no data yet");
      return;
    }
    if (kind == ClientCall.Kind.STALE_QUERY && leader.getNode() != 0 && call.minIndex() == 0) {
      call.setReplyFields(staleReadHint);
    }
    if (kind == ClientCall.Kind.COMMAND && lacksSpaceFor(call.body())) {
      refuse(call, ErrorCode.ERROR_CODE_DISK_FULL, "the leader's disk is nearly full");
      return;
    }
    if (kind == ClientCall.Kind.COMMAND
        && stateMachine.screensCommands()
        && tryAnswerWithoutLog(call)) {
      return;
    }
    switch (kind) {
      case COMMAND -> (delayed == null ? commands : delayed).add(call);
      case QUERY -> queries.add(call);
      case LEASE_QUERY -> leaseQueries.add(call);
      // This replica may lack a renewal, so only the entries that it has applied let keys expire.
      case STALE_QUERY ->
          context.applier.submit(
              new ApplierWork.Query(
                  group,
                  List.of(call),
                  call.minIndex(),
                  term,
                  Long.MAX_VALUE,
                  now().expiringBy(0)));
      case ROLL_CALL -> throw new IllegalArgumentException("the loop takes no roll calls");
    }
  }

  /** Lets the state machine answer a command without logging it, and returns whether it did. */
  private boolean tryAnswerWithoutLog(ClientCall call) {
    Optional<byte[]> result = stateMachine.screen(call.body().toByteArray(), leaderClock.millis());
    if (result.isEmpty()) {
      return false;
    }
    Reply.Builder reply =
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_APPLIED)
            .setResult(ByteString.copyFrom(result.get()))
            .setTerm(term);
    if (context.replies.answer(call, reply)) {
      metrics.proposalsNotApplied.incrementAndGet();
    }
    return true;
  }

  void delayCommands() {
    delayed = new ArrayList<>();
  }

  boolean isDelaying() {
    return delayed != null;
  }

  /** Stops delaying commands, and returns them for the caller to resubmit or refuse. */
  List<ClientCall> release() {
    List<ClientCall> waiting = delayed == null ? List.of() : delayed;
    delayed = null;
    return waiting;
  }

  boolean hasBatched() {
    return !commands.isEmpty() || !queries.isEmpty() || !leaseQueries.isEmpty();
  }

  /**
   * Passes the batched requests to the Raft core through {@code step}: one read for each kind of
   * query, and log entries for the commands.
   */
  void submit(Consumer<Input> step) {
    if (!queries.isEmpty()) {
      List<ClientCall> calls = queries;
      queries = new ArrayList<>();
      read(calls, /* lease= */ false, step);
    }
    if (!leaseQueries.isEmpty()) {
      List<ClientCall> calls = leaseQueries;
      leaseQueries = new ArrayList<>();
      read(calls, /* lease= */ true, step);
    }
    if (!commands.isEmpty()) {
      List<ClientCall> calls = commands;
      commands = new ArrayList<>();
      int from = 0;
      while (from < calls.size()) {
        int to = endOfEntry(calls, from);
        propose(calls.subList(from, to), step);
        from = to;
      }
    }
  }

  private void read(List<ClientCall> calls, boolean lease, Consumer<Input> step) {
    long id = nextId();
    // Take the time before the ReadIndex round starts. The round's heartbeats then carry that time
    // or a later one, so a quorum has seen it when the read is answered.
    reads.add(id, calls, lease ? now().expiringBy(leaseMillis()) : now());
    step.accept(new Input.Read(id, lease));
  }

  private QueryTime now() {
    long millis = leaderClock.millis();
    return new QueryTime(millis, millis, aheadMillis());
  }

  private long aheadMillis() {
    return leaderClock.publishedAheadMillis(context.env.level().getAsInt());
  }

  /**
   * Returns the time to use for a lease read. Such a read sends no heartbeats, so it needs a time
   * that earlier ones have already carried to a quorum. The heartbeats behind a valid lease are
   * less than an election timeout old, so the time two timeouts ago is safe. The result is never
   * before the time of an answered read.
   */
  private long leaseMillis() {
    long maxAgeMillis = 2 * context.options.raft().electionTimeoutMinNanos() / NANOS_PER_MILLI;
    return Math.max(lastReadMillis, leaderClock.millis() - maxAgeMillis);
  }

  /** Returns the end of the commands that share the next entry. Internal ones never share. */
  private int endOfEntry(List<ClientCall> calls, int from) {
    if (calls.get(from).isInternal()) {
      return from + 1;
    }
    long bytes = 0;
    int to = from;
    while (to < calls.size() && !calls.get(to).isInternal()) {
      bytes += calls.get(to).bytes() + CommandFrame.OVERHEAD_BYTES;
      if (to > from && bytes > context.options.limits().maxEntryBytes()) {
        break;
      }
      to++;
    }
    return to;
  }

  private void propose(List<ClientCall> calls, Consumer<Input> step) {
    List<ByteString> bodies = new ArrayList<>(calls.size());
    long stampMillis = leaderClock.millis();
    long aheadMillis = calls.getFirst().isInternal() ? 0 : aheadMillis();
    for (int i = 0; i < calls.size(); i++) {
      ByteString body = calls.get(i).takeBody();
      bodies.add(aheadMillis == 0 ? body : stateMachine.withTimeAhead(body, aheadMillis));
    }
    byte[] frame =
        calls.getFirst().isInternal()
            ? CommandFrame.encodeInternal(bodies.getFirst().toByteArray())
            : CommandFrame.encode(bodies);
    long id = nextId();
    proposals.add(id, calls, context.nowNanos, stampMillis);
    step.accept(new Input.Propose(id, stampMillis, frame));
  }

  void onAccepted(long proposalId, long index, long entryTerm) {
    proposals.accept(proposalId, index, entryTerm);
  }

  void onRefused(long proposalId, Refusal reason) {
    refuseAll(proposals.refuse(proposalId), reason);
  }

  /** Returns confirmed reads, which must see the entries of all proposals that were taken. */
  PendingReads.Batch takeRead(Effect.ReadReady ready) {
    PendingReads.Batch batch = reads.take(ready.readId());
    QueryTime time = batch.time().expiringBy(proposals.oldestStampMillis());
    lastReadMillis = Math.max(lastReadMillis, time.expiryMillis());

    return new PendingReads.Batch(batch.calls(), time);
  }

  void onReadRefused(long readId, Refusal reason) {
    refuseAll(reads.take(readId).calls(), reason);
  }

  /** Removes and returns a committed entry's proposal, or null if another node proposed it. */
  @Nullable Proposal takeCommitted(long index, long entryTerm) {
    Proposal proposal = proposals.takeAt(index, entryTerm);
    if (proposal != null) {
      metrics.commit.record(context.nowNanos - proposal.proposedNanos());
    }
    return proposal;
  }

  /**
   * Fails the pending reads, and replies UNKNOWN to the proposals after {@code committedIndex},
   * whose outcome depends on the next leader.
   */
  void onLeadershipLost(long committedIndex) {
    for (ClientCall call : proposals.takeAfter(committedIndex)) {
      replyUnknown(call, ErrorCode.ERROR_CODE_LEADERSHIP_LOST, "leadership was lost");
    }
    for (ClientCall call : reads.takeAll()) {
      refuse(call, ErrorCode.ERROR_CODE_NOT_LEADER, "leadership was lost");
    }
  }

  void expire() {
    proposals.expire(
        context.nowNanos,
        call -> replyUnknown(call, ErrorCode.ERROR_CODE_TIMEOUT, "not committed in time"));
    reads.expire(
        context.nowNanos,
        call -> refuse(call, ErrorCode.ERROR_CODE_TIMEOUT, "no quorum answered in time"));
  }

  long nextDeadlineNanos() {
    long deadline = Math.min(proposals.nextDeadlineNanos(), reads.nextDeadlineNanos());
    for (int i = 0; i < heldSteps.size(); i++) {
      HeldStep step = heldSteps.get(i);
      deadline = Math.min(deadline, serves(step.call) ? step.dueNanos : context.nowNanos);
    }
    return Math.min(deadline, backpressure.nextDeadlineNanos());
  }

  boolean isIdle() {
    return proposals.isEmpty()
        && reads.isEmpty()
        && !hasBatched()
        && !isDelaying()
        && heldSteps.isEmpty()
        && backpressure.isEmpty();
  }

  /** Fails all pending requests because the replica or the node stops. */
  void close(ErrorCode error, String message) {
    commands.addAll(release());
    heldSteps.forEach(step -> commands.add(step.call));
    heldSteps.clear();
    var _ = backpressure.release(/* mayHold= */ false, commands::add);
    context.peers.setLagging(group, false);
    for (List<ClientCall> batched : List.of(commands, queries, leaseQueries)) {
      batched.forEach(call -> refuse(call, error, message));
      batched.clear();
    }
    for (ClientCall call : proposals.takeAfter(Long.MIN_VALUE)) {
      replyUnknown(call, error, message);
    }
    for (ClientCall call : reads.takeAll()) {
      refuse(call, error, message);
    }
  }

  /** Answers NOT_APPLIED: the request had no effect and never will. */
  void refuse(ClientCall call, ErrorCode error, String message) {
    refuse(call, error, message, leader);
  }

  private void refuse(ClientCall call, ErrorCode error, String message, LeaderHint hint) {
    Reply.Builder reply = ReplyOutbox.refusal(Outcome.OUTCOME_NOT_APPLIED, error, message);
    if (context.replies.answer(call, reply.setLeader(hint).setTerm(term))
        && call.kind() == ClientCall.Kind.COMMAND) {
      metrics.proposalsNotApplied.incrementAndGet();
    }
  }

  private void replyUnknown(ClientCall call, ErrorCode error, String message) {
    Reply.Builder reply = ReplyOutbox.refusal(Outcome.OUTCOME_UNKNOWN, error, message);
    if (context.replies.answer(call, reply.setLeader(leader).setTerm(term))) {
      metrics.proposalsUnknown.incrementAndGet();
    }
  }

  private void refuseAll(List<ClientCall> calls, Refusal reason) {
    for (ClientCall call : calls) {
      switch (reason) {
        case NOT_LEADER -> refuse(call, ErrorCode.ERROR_CODE_NOT_LEADER, "not the leader");
        case TRANSFERRING ->
            // A hint to this leader would send the client straight back here.
            refuse(
                call,
                ErrorCode.ERROR_CODE_NOT_LEADER,
                "leadership is being transferred",
                ReplyOutbox.hint(0, "", term));
        case OVERLOADED ->
            refuse(call, ErrorCode.ERROR_CODE_OVERLOADED, "too much of the log is uncommitted");
        case CHANGE_IN_PROGRESS, NOT_CAUGHT_UP, INVALID ->
            refuse(call, ErrorCode.ERROR_CODE_MALFORMED, "refused: " + reason);
      }
    }
  }
}
