package dev.flotilla.client.routing.call;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.NodeConnections.NodeChannel;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.GroupRequest;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Cause;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.liveness.GroupLiveness;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes one request: finds the leader, sends, and retries until a response or the deadline.
 *
 * <p>An attempt is <i>applied</i> when the state machine responded, <i>not applied</i> when it
 * certainly has no effect, and otherwise <i>unknown</i>. All attempts carry the same client id and
 * sequence number, so the request is applied as soon as one attempt is. It is unknown when some
 * attempt is unknown and none is applied; a later "not applied" covers only its own attempt. Reads
 * are never unknown. This holds across a slot migration, because the same bytes are resent and the
 * slot's deduplication sessions migrate too. {@link RetryState} decides on the waits.
 *
 * <p>Each event (reply, timer, leader found) belongs to a numbered step. The first event to end a
 * step continues the request; others of that step are ignored. The monitor guards the fields and is
 * never held during calls to other objects, except the group's liveness, which calls nobody.
 */
final class RouteCall<A extends GroupAnswer> {
  private final Router router;

  private final GroupRequest<A> request;

  /** The encoded request, which changes between attempts only for a read. */
  private volatile ByteString body;

  /** The session that numbered this write; null for a read, or if the application numbered it. */
  private final @Nullable ClientSession session;

  private final @Nullable CallerIdentity identity;
  private final long startNanos;
  private final long deadlineNanos;
  private final RetryPolicy retryPolicy;
  private final CompletableFuture<A> answer = new CompletableFuture<>();

  /**
   * The group whose in-flight limits count the request, until it ends or changes its group. Written
   * under the monitor, never after completion.
   */
  private volatile GroupRoute group;

  /** Whether the first attempt (step 1) was a stale read sent to a nearby replica. */
  private volatile boolean beganNear;

  /** Whether a new call, with a new sequence number, replaces this one if it has had no effect. */
  private volatile boolean startsOver;

  // Guarded by this.
  private int step;
  private boolean done;
  private boolean inFlight;
  private boolean maybeApplied;
  private @Nullable Leader target;

  /** The wait for the next answer, or null while the request waits for a lock or for room. */
  private GroupLiveness.@Nullable Wait groupWait;

  private long lastTerm = -1;
  private volatile RetryState retryState = RetryState.INITIAL;
  private RouterEnvironment.@Nullable Cancellable timer;

  /** Creates a call. The identity (client id and sequence number) is null for a query. */
  RouteCall(
      Router router,
      GroupRoute group,
      GroupRequest<A> request,
      @Nullable CallerIdentity identity,
      boolean routerAssigned,
      long timeoutNanos,
      RetryPolicy retryPolicy) {
    this.retryPolicy = retryPolicy;
    this.router = router;
    this.group = group;
    this.request = request;
    this.body = request.encode(identity);
    this.session = routerAssigned ? group.session : null;
    this.identity = identity;
    this.startNanos = router.now();
    this.deadlineNanos = startNanos + timeoutNanos;
  }

  /** Starts the call. The future completes normally, by the deadline or shortly after. */
  CompletableFuture<A> start() {
    retries().deposit();
    armTimer(
        RetryState.leaderCheckDelay(
            request.op(), retryPolicy, false, group.wanRtt.nanos(startNanos)));
    proceed(0, true);
    return answer;
  }

  /** Returns the token bucket into which new requests deposit, and from which retries spend. */
  private RetryBudget retries() {
    return request.largeAnswer() ? group.largeRetries : group.retries;
  }

  // ---- choosing a group ----

  /** Returns whether the routing table now maps the request to another group, or to none. */
  private boolean hasMoved() {
    return router.table.route(request) != group;
  }

  /** Switches to the slot's current group. Returns false if this step cannot continue. */
  private boolean followSlot(int atStep) {
    GroupRoute from = group;
    GroupRoute to = router.table.route(request);
    if (to == from) {
      return true;
    }
    if (to == null) {
      fail(atStep, FailureCode.UNAVAILABLE, "the group was removed");
      return false;
    }
    GroupRoute.Refusal refusal = to.admit(request);
    if (refusal != null) {
      fail(atStep, refusal.code(), refusal.message());
      return false;
    }
    boolean current;
    synchronized (this) {
      current = !done && step == atStep;
      if (current) {
        group = to;
        endWaitForGroup();
        lastTerm = -1;
        retryState = retryState.resetAttempts();
      }
    }
    (current ? from : to).release(request.bytes());
    return current;
  }

  // ---- choosing a node ----

  private void proceed(int atStep, boolean first) {
    if (!first) {
      retryPolicy.onWait(retryState.reasonAtDeadline().phase(), group.id, startNanos, router.now());
    }
    if (!first && !retryPolicy.mayRetry(isInDoubt())) {
      fail(atStep, FailureCode.OVERLOADED, "its caller has stopped waiting");
      return;
    }
    if (!first && !followSlot(atStep)) {
      return;
    }
    GroupRoute group = this.group;
    beginWaitForGroup();
    Leader leader = router.leaders.get(group.id);
    int near =
        first && request.prefersNearReplica()
            ? group.nearReplica(leader, request.member(), startNanos)
            : 0;
    if (near != NearReplica.NONE) {
      beganNear = true;
      send(atStep, group, new Leader(near, 0));
    } else if (leader != null && group.members.has(leader.node())) {
      if (first) {
        router.events.leaderCacheHit(group.id);
      }
      send(atStep, group, leader);
    } else if (isStaleRead()) {
      send(atStep, group, new Leader(group.anyMember(request.minIndex()), 0));
    } else {
      if (first) {
        router.events.leaderCacheMiss(group.id);
      }
      group.finder.find(() -> {
        String refusal = group.finder.refusal();
        if (!refusal.isEmpty()) {
          fail(atStep, FailureCode.FORBIDDEN, refusal);
        } else if (isAt(atStep)) {
          proceed(atStep, false);
        }
      });
    }
  }

  /** A large answer, a long poll, a paced step or a stale read may take long in a healthy group. */
  private synchronized void beginWaitForGroup() {
    if (!done
        && groupWait == null
        && !isStaleRead()
        && !request.largeAnswer()
        && request.background() == null
        && request.op() != Op.MVCC_WATCH) {
      groupWait = group.liveness.await(request.isWrite());
    }
  }

  private synchronized void endWaitForGroup() {
    if (groupWait != null) {
      groupWait.giveUp();
      groupWait = null;
    }
  }

  /** A leader's refusal is an answer too, but a redirect is none. */
  private synchronized void recordAnswer(GroupRoute from, Reply reply) {
    if (isStaleRead()
        || !(reply.getOutcome() == Outcome.OUTCOME_APPLIED
            || reply.getError() == ErrorCode.ERROR_CODE_OVERLOADED
            || reply.getError() == ErrorCode.ERROR_CODE_DISK_FULL)) {
      return;
    }
    if (groupWait != null && from == group) {
      groupWait.recordAnswer();
      groupWait = null;
    } else {
      from.liveness.recordAnswerAt(router.now());
    }
  }

  private boolean isStaleRead() {
    return request.consistency() == Consistency.STALE;
  }

  private synchronized boolean isInDoubt() {
    return maybeApplied;
  }

  private synchronized boolean isAt(int someStep) {
    return !done && step == someStep;
  }

  // ---- sending ----

  private void send(int atStep, GroupRoute group, Leader leader) {
    long leftNanos = deadlineNanos - router.now();
    if (leftNanos <= 0) {
      expire();
      return;
    }
    // A retry to the leader of a newer term costs no budget. It happens at most once per election,
    // so it cannot cause a retry storm.
    boolean repeat;
    synchronized (this) {
      repeat = lastTerm >= 0 && leader.term() <= lastTerm;
    }
    if (repeat && !retries().spend()) {
      giveUp(atStep);
      return;
    }
    int sent;
    synchronized (this) {
      if (done || step != atStep) {
        return;
      }
      sent = ++step;
      inFlight = true;
      target = leader;
      lastTerm = leader.term();
    }
    if (sent > 1) {
      retryPolicy.onRetry();
    }
    int timeoutMillis = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(leftNanos));
    NodeChannel channel =
        request.largeAnswer()
            ? router.nodes.forLargeAnswers(leader.node())
            : router.nodes.to(leader.node());
    Consumer<Reply> onReply = reply -> onReply(sent, group, leader, reply);
    if (request.isWrite()) {
      channel.command(group.id, body, request.background(), timeoutMillis, onReply);
    } else {
      channel.query(
          group.id,
          body,
          request.wireConsistency(),
          request.minIndex(),
          request.background(),
          timeoutMillis,
          onReply);
    }
  }

  private void onReply(int sent, GroupRoute group, Leader from, Reply reply) {
    recordAnswer(group, reply);
    if (beganNear
        && sent == 1
        && !NearReplica.isInContactWithLeader(reply)
        && tryLeader(group, from)) {
      return;
    }
    switch (reply.getOutcome()) {
      case OUTCOME_APPLIED -> onApplied(sent, group, from, reply);
      case OUTCOME_NOT_APPLIED -> onRefused(sent, group, from, reply);
      default -> onUnknown(sent, group, from, reply);
    }
  }

  /** Excludes the near replica and retries at the leader, if another node is known to lead. */
  private boolean tryLeader(GroupRoute group, Leader near) {
    Leader leader = router.leaders.get(group.id);
    group.nearReplicas.exclude(near.node(), router.now());
    if (leader == null || leader.node() == near.node()) {
      return false;
    }
    retry(1, false, RetryReason.REPLICA_UNFIT, "the nearest replica hears no leader");
    return true;
  }

  private void onApplied(int sent, GroupRoute group, Leader from, Reply reply) {
    if (isStaleRead()) {
      group.recordStaleRead(from.node(), reply.getIndex());
      pollEnded(reply.getIndex());
    } else if (reply.getTerm() > from.term()) {
      router.leaders.learn(group.id, new Leader(from.node(), reply.getTerm()));
    }
    A result = request.decodeOrFail(group.id, reply);
    RetryReason toWait = RetryState.reasonIn(result);
    if (toWait == RetryReason.WRONG_SHARD) {
      router.events.redirected(group.id);
    }
    if (toWait == RetryReason.KEY_LOCKED) {
      // The retry names the transaction lock that blocked the read. The group then ignores newer
      // locks, so that they cannot starve the read.
      body = request.encodeAfterLock(body, reply);
    }
    if (toWait != null) {
      awaitHandover(sent, toWait);
    } else if (certainlyExpiredUnapplied(result)) {
      startsOver = retryState.hasPausedForOverload();
      fail(sent, FailureCode.OVERLOADED, "too many newer commands overtook this one");
    } else {
      complete(result);
    }
  }

  /**
   * Returns whether a command that got SESSION_EXPIRED (too old to deduplicate, so not executed)
   * certainly had no effect. No earlier attempt may be unknown, and the router must have assigned
   * the sequence number: an application may have used its own in an earlier call.
   */
  private synchronized boolean certainlyExpiredUnapplied(A answer) {
    return session != null
        && !maybeApplied
        && answer instanceof KvAnswer.Failed failed
        && failed.code() == FailureCode.SESSION_EXPIRED;
  }

  private void onRefused(int sent, GroupRoute group, Leader from, Reply reply) {
    switch (reply.getError()) {
      case ERROR_CODE_NOT_LEADER -> {
        router.events.redirected(group.id);
        if (!router.leaders.learnHint(group.id, group.members, reply)) {
          router.leaders.forget(group.id, from);
        }
        retry(sent, false, RetryReason.REDIRECTED, "");
      }
      case ERROR_CODE_OVERLOADED -> retry(sent, false, RetryReason.OVERLOADED, reply.getMessage());
      case ERROR_CODE_TIMEOUT ->
          fail(sent, FailureCode.TIMEOUT, "the node had no time left for the request");
      case ERROR_CODE_TOO_LARGE -> fail(sent, FailureCode.TOO_LARGE, reply.getMessage());
      case ERROR_CODE_MALFORMED -> fail(sent, FailureCode.INTERNAL, reply.getMessage());
      case ERROR_CODE_UNAUTHENTICATED -> {
        router.leaders.forget(group.id, from);
        fail(sent, FailureCode.FORBIDDEN, reply.getMessage());
      }
      case ERROR_CODE_DISK_FULL ->
          fail(sent, FailureCode.UNAVAILABLE, "the leader's disk is full", new Cause.DiskFull());
      case ERROR_CODE_UNKNOWN_GROUP, ERROR_CODE_REPLICA_FAILED -> {
        router.leaders.forget(group.id, from);
        retry(sent, false, RetryReason.REPLICA_UNFIT, reply.getMessage());
      }
      default -> {
        router.leaders.forget(group.id, from);
        retry(sent, false, RetryReason.NODE_LOST, reply.getMessage());
      }
    }
  }

  private void onUnknown(int sent, GroupRoute group, Leader from, Reply reply) {
    if (reply.getError() == ErrorCode.ERROR_CODE_TIMEOUT) {
      // The attempt had all the remaining time. A slow leader still leads, so it stays cached.
      expire();
      return;
    }
    if (reply.getError() == ErrorCode.ERROR_CODE_OVERLOADED) {
      // The leader had no memory for the result.
      retry(sent, true, RetryReason.OVERLOADED, reply.getMessage());
      return;
    }
    router.leaders.forget(group.id, from);
    retry(sent, true, RetryReason.NODE_LOST, reply.getMessage());
  }

  // ---- retrying ----

  /** Retries until a lock, slot migration, leader transfer or overload ends, or the deadline. */
  private void awaitHandover(int sent, RetryReason reason) {
    int next;
    boolean waits;
    synchronized (this) {
      if (done || step != sent) {
        return;
      }
      next = beginWait(retryState.forHandover(reason));
      waits = maybeApplied || request.waitsForMigration() || !retryState.isWaitingForKey();
      lastTerm = -1;
    }
    if (!waits) {
      fail(next, reason.code(), reason.message());
      return;
    }
    router.events.retried(group.id, reason);
    if (hasMoved()) {
      proceed(next, false);
    } else {
      retryState.pause(router, group, startNanos, deadlineNanos, () -> proceed(next, false));
    }
  }

  /** Retries after a failed attempt, which may still take effect if {@code unknown} is true. */
  private void retry(int sent, boolean unknown, RetryReason reason, String detail) {
    RetryState wait;
    int next;
    long termTried;
    synchronized (this) {
      if (done || step != sent) {
        return; // the attempt was abandoned before, and already counted as unknown
      }
      wait = retryState.afterFault(reason, detail, retries());
      next = beginWait(wait);
      maybeApplied |= unknown && request.isWrite();
      termTried = lastTerm;
    }
    if (hasMoved()) {
      router.events.retried(group.id, reason);
      proceed(next, false);
    } else if (!wait.backOff(
        router, group.id, termTried, !isStaleRead(), () -> proceed(next, false))) {
      giveUp(next);
    }
  }

  /** Ends the attempt, and returns the step of the wait. */
  private synchronized int beginWait(RetryState wait) {
    retryState = wait;
    inFlight = false;
    target = null;
    return ++step;
  }

  // ---- timer ----

  private void armTimer(long delayNanos) {
    long untilDeadline = deadlineNanos - router.now();
    RouterEnvironment.Cancellable armed =
        router.timer.after(Math.max(0, Math.min(delayNanos, untilDeadline)), this::onTimer);
    synchronized (this) {
      if (!done) {
        timer = armed;
        return;
      }
    }
    armed.cancel();
  }

  private void onTimer() {
    if (deadlineNanos - router.now() <= 0) {
      expire();
      return;
    }
    int suspected;
    Leader asked;
    synchronized (this) {
      if (done) {
        return;
      }
      suspected = step;
      asked = inFlight ? target : null;
    }
    boolean suspicious = asked != null && asked.term() > 0;
    // Armed first, so that the deadline holds even if the search for a leader fails.
    armTimer(
        RetryState.leaderCheckDelay(
            request.op(), retryPolicy, suspicious, group.wanRtt.nanos(router.now())));
    if (asked != null && hasMoved()) {
      // Retry at the new group now. The old one may have been removed, and never answer.
      retry(suspected, true, RetryReason.WRONG_SHARD, "");
    } else if (asked != null && beganNear && suspected == 1) {
      group.nearReplicas.exclude(asked.node(), router.now());
      retry(suspected, false, RetryReason.NODE_LOST, "the nearest replica does not answer");
    } else if (suspicious) {
      // The leader may be frozen, or partitioned from its group. The attempt is abandoned only for
      // a leader of a newer term: a slow disk is no reason to send everything twice.
      group.idlePolls.leaderChecked();
      group.finder.find(() -> onSuspicionChecked(suspected));
    }
  }

  private void onSuspicionChecked(int suspected) {
    Leader known = router.leaders.get(group.id);
    if (known == null) {
      return;
    }
    synchronized (this) {
      if (done || step != suspected || known.term() <= lastTerm) {
        return;
      }
    }
    retry(suspected, true, RetryReason.NODE_LOST, "the leader was deposed");
  }

  /** Looks for a newer leader if watch polls stay empty, as they do at a partitioned one. */
  private void pollEnded(long index) {
    if (request.op() == Op.MVCC_WATCH
        && group.idlePolls.onPollEnded(index, router.now(), retryPolicy.pollCheckNanos())
        && router.leaders.get(group.id) != null) {
      group.finder.find(() -> {});
    }
  }

  // ---- completing ----

  private void complete(A result) {
    if (!end()) {
      return;
    }
    long took = router.now() - startNanos;
    // The request has ended, so maybeApplied can be read without the monitor.
    deliver(maybeApplied ? request.markInDoubt(result) : result, took);
  }

  /** Fails the request. The outcome is unknown if an earlier attempt may have been applied. */
  private void fail(int sent, FailureCode code, String message) {
    fail(sent, code, message, null);
  }

  private void fail(int sent, FailureCode code, String message, @Nullable Cause cause) {
    synchronized (this) {
      if (done || step != sent) {
        return;
      }
      inFlight = false;
    }
    finish(code, message, cause);
  }

  /** Handles the exhaustion of the attempt limit or the retry budget. */
  private void giveUp(int atStep) {
    RetryState wait = retryState;
    if (!isAt(atStep)) {
      return;
    }
    RetryReason last = wait.reasonToGiveUp();
    if (last == RetryReason.REDIRECTED || last == RetryReason.OVERLOADED) {
      awaitHandover(atStep, last); // a leadership transfer or load must not fail a patient caller
      return;
    }
    if (last == RetryReason.NODE_LOST) {
      // The cluster may have moved to other nodes, so have the router rediscover them. A failed
      // leader search would do that too, but stale reads never search for a leader.
      router.reportUnreachable();
    }
    finish(last.code(), wait.messageToGiveUp(router.cause(group, last.code())), null);
  }

  private void expire() {
    boolean unanswered;
    RetryReason last;
    synchronized (this) {
      unanswered = inFlight;
      last = retryState.reasonAtDeadline();
      maybeApplied |= inFlight && request.isWrite();
    }
    if (unanswered) {
      finish(FailureCode.TIMEOUT, "the group gave no answer in time", null);
    } else {
      retryPolicy.onWait(last.phase(), group.id, startNanos, router.now());
      finish(last.code(), retryState.messageAtDeadline(), null);
    }
  }

  private void finish(FailureCode code, String message, @Nullable Cause cause) {
    boolean unknown;

    synchronized (this) {

      // Another thread may have sent an attempt since the decision to fail.
      maybeApplied |= inFlight && request.isWrite();
      unknown = maybeApplied;
      if (!end()) {
        return;
      }
    }
    long took = router.now() - startNanos;
    FailureCode finalCode = unknown ? FailureCode.TIMEOUT : code;
    pollEnded(0);
    deliver(
        request.failed(
            new KvAnswer.Failed(
                group.id,
                router.leaders.term(group.id),
                finalCode,
                unknown ? OutcomeCode.UNKNOWN : OutcomeCode.NOT_APPLIED,
                unknown
                    ? "the command was sent but no answer came in time; it may or may not take"
                        + " effect"
                    : router.withCause(group, code, message),
                unknown ? unanswered() : cause)),
        took);
  }

  private @Nullable Cause unanswered() {
    int slot = request.sessionSlot();
    return session == null || identity == null || slot < 0
        ? null
        : new Cause.Unanswered(slot, identity);
  }

  private boolean end() {
    RouterEnvironment.Cancellable armed;
    synchronized (this) {
      if (done) {
        return false;
      }
      done = true;
      endWaitForGroup();
      armed = timer;
    }
    if (armed != null) {
      armed.cancel();
    }
    return true;
  }

  private void deliver(A result, long tookNanos) {
    try {
      router.events.finished(request.op(), result, tookNanos);
    } finally {
      if (session != null && identity != null) {
        session.end(identity.seq());
      }
      group.release(request.bytes());
      if (startsOver && !maybeApplied) {
        router.executeAgain(request, deadlineNanos, retryPolicy, answer);
      } else {
        answer.complete(result);
      }
    }
  }
}
