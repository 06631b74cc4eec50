package dev.flotilla.balancer.admission;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.admission.QueuedTicket;
import dev.flotilla.common.liveness.Liveness;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes a request of HTTP or of etcd's protocol through the {@link AdmissionQueue}. A timeout that
 * the client has set includes the wait. The default timeout does not, while the groups answer.
 *
 * <p>The call is also its request's retry policy, so that it learns of waits for locks. The
 * caller's policy only observes the waits and retries.
 *
 * @param <A> the type of the answer
 */
final class QueuedCall<A> extends QueuedTicket implements RetryPolicy {
  /**
   * A shorter wait is not taken from the default timeout, because only requests with the default
   * share a command with others.
   */
  private static final long NEGLIGIBLE_NANOS = 250_000_000L;

  private static final long LONG_LOCK_WAIT_NANOS = 100_000_000L;

  private final Permit permit;
  private final BitSet groups;
  private final CallOptions options;
  private final long timeoutNanos;
  private final Function<CallOptions, CompletableFuture<A>> send;
  private final Function<KvAnswer.Failed, A> asAnswer;
  private final CompletableFuture<A> answer = new CompletableFuture<>();
  private final long arrivedNanos = System.nanoTime();

  /** The time left for repeating the request if its group refuses it as overloaded. */
  private volatile long repeatNanos;

  /** The time for which the group has been refusing the latest attempt. */
  private volatile long refusedNanos;

  private QueuedCall(
      Permit permit,
      Demand demand,
      CallOptions options,
      long timeoutNanos,
      Function<CallOptions, CompletableFuture<A>> send,
      Function<KvAnswer.Failed, A> asAnswer) {
    super(
        demand,
        permit.caller().shareName(),
        timeoutNanos,
        options.timeoutNanos() > 0 ? options.timeoutNanos() : NO_DEADLINE);
    this.permit = permit;
    this.groups = demand.groups();
    this.options = options;
    this.timeoutNanos = timeoutNanos;
    this.send = send;
    this.asAnswer = asAnswer;
  }

  /**
   * Sends a request when its turn comes, or answers it with the queue's refusal. Other balancers or
   * Java clients can keep a group too busy to take it. It is then repeated if it has no deadline.
   */
  static <A> CompletableFuture<A> run(
      Permit permit,
      Demand demand,
      CallOptions options,
      Function<CallOptions, CompletableFuture<A>> send,
      Function<KvAnswer.Failed, A> asAnswer) {
    long repeatNanos = options.timeoutNanos() > 0 ? 0 : AdmissionQueue.MAX_WAIT_NANOS;
    return run(permit, demand, options, send, asAnswer, repeatNanos);
  }

  /** Sends several requests, of which some may take effect although another is refused. */
  static CompletableFuture<KvAnswer> runOnce(
      Permit permit,
      Demand demand,
      CallOptions options,
      Function<CallOptions, CompletableFuture<KvAnswer>> send) {
    return run(permit, demand, options, send, refusal -> refusal, /* repeatNanos= */ 0);
  }

  private static <A> CompletableFuture<A> run(
      Permit permit,
      Demand demand,
      CallOptions options,
      Function<CallOptions, CompletableFuture<A>> send,
      Function<KvAnswer.Failed, A> asAnswer,
      long repeatNanos) {
    long maxNanos = permit.admission.limits().maxTimeout().toNanos();
    long timeoutNanos = options.timeoutNanos() > 0 ? options.timeoutNanos() : maxNanos;
    QueuedCall<A> call =
        new QueuedCall<>(permit, demand, options, Math.min(timeoutNanos, maxNanos), send, asAnswer);
    call.repeatNanos = repeatNanos;
    if (call.holdsUpOthers()) {
      call.refuse(Refusal.NO_PROGRESS);
    } else if (permit.admission.queue().startOrQueue(call)) {
      call.send(options.timeoutNanos());
    }
    return call.answer;
  }

  private void send(long remainingNanos) {
    CompletableFuture<A> sent;
    try {
      sent = send.apply(new CallOptions(remainingNanos, options.identity(), this));
    } catch (RuntimeException e) {
      sent = CompletableFuture.failedFuture(e);
    }
    var _ =
        sent.whenComplete((result, failure) -> {
          if (takeRepeat(result)) {
            send(/* remainingNanos= */ 0);
            return;
          }
          boolean isAnswered = failure == null && !(result instanceof KvAnswer.Failed);

          permit.admission.queue().finish(this, isAnswered);
          if (failure != null) {
            answer.completeExceptionally(failure);
          } else if (!isOutage(result)
              || permit.hasLargeBody()
              || !permit.admission.hasSpareWaitingMemory()) {
            answer.complete(result);
          } else {
            long leftNanos = timeoutNanos - (System.nanoTime() - arrivedNanos);
            permit.admission.queue().paceError(leftNanos / 2, () -> answer.complete(result));
          }
        });
  }

  /** An early refusal is final, because repeating it at once would add to the load. */
  private boolean takeRepeat(@Nullable A result) {
    if (refusedNanos < timeoutNanos / 2) {
      return false;
    }
    refusedNanos = 0;
    long leftNanos = repeatNanos - timeoutNanos;
    repeatNanos = leftNanos;
    return leftNanos >= timeoutNanos
        && presence() == Presence.WAITING
        && result instanceof KvAnswer.Failed failed
        && failed.code() == FailureCode.OVERLOADED
        && failed.outcome() == KvAnswer.OutcomeCode.NOT_APPLIED;
  }

  static boolean isOutage(@Nullable Object answer) {
    return answer instanceof KvAnswer.Failed failed
        && (failed.code() == FailureCode.NO_LEADER || failed.code() == FailureCode.TIMEOUT);
  }

  /** A request that waits long for a lock is no load on its group, so it gives up its place. */
  @Override
  public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
    options.retryPolicy().onWait(phase, group, fromNanos, toNanos);
    refusedNanos = phase == LatencyPhase.QUEUED ? toNanos - fromNanos : 0;
    if (phase == LatencyPhase.LOCK && toNanos - fromNanos >= LONG_LOCK_WAIT_NANOS) {
      permit.admission.queue().finish(this, /* isAnswered= */ false);
    }
  }

  /**
   * Notes that the call with these options, if it passed the queue, reserves memory. It gives up
   * its place if it has to wait. It is not repeated, which would reserve the memory again.
   */
  static void onReserve(CallOptions sent, boolean waits) {
    if (sent.retryPolicy() instanceof QueuedCall<?> call) {
      call.repeatNanos = 0;
      if (waits) {
        call.permit.admission.queue().finish(call, /* isAnswered= */ false);
      }
    }
  }

  @Override
  public void onRetry() {
    options.retryPolicy().onRetry();
  }

  private void recordWait() {
    long now = System.nanoTime();
    permit.clientWait().queuedNanos = now - arrivedNanos;
    options.retryPolicy().onWait(LatencyPhase.QUEUED, 0, arrivedNanos, now);
  }

  @Override
  protected Presence presence() {
    return permit.clientWait().presence();
  }

  /**
   * A large body for a silent group is refused rather than keep memory that others need. Half of
   * the timeout outlasts an election, and leaves those others time to run.
   */
  @Override
  protected boolean holdsUpOthers() {
    LargeBody body = permit.largeBody;
    if (body == null) {
      return false;
    }
    Liveness liveness = permit.admission.queue().liveness();
    long maxNanos = permit.admission.limits().maxTimeout().toNanos() / 2;
    return groups.stream().anyMatch(group -> liveness.of(group).silentNanos() >= maxNanos)
        && body.isMemoryShort();
  }

  @Override
  protected void start(long spentNanos) {
    if (holdsUpOthers()) {
      permit.admission.queue().finish(this, /* isAnswered= */ false);
      refuse(Refusal.NO_PROGRESS);
      return;
    }
    recordWait();
    long leftNanos = repeatNanos - (System.nanoTime() - arrivedNanos);
    repeatNanos = leftNanos;
    if (options.timeoutNanos() > 0) {
      send(Math.max(1, timeoutNanos - spentNanos));
    } else {
      // A probe with too little time could not show that its group is back.
      send(
          spentNanos < NEGLIGIBLE_NANOS
              ? 0
              : Math.max(timeoutNanos / 10, timeoutNanos - spentNanos));
    }
  }

  @Override
  protected void refuse(Refusal refusal) {
    recordWait();
    FailureCode code =
        refusal == Refusal.NO_PROGRESS ? FailureCode.NO_LEADER : FailureCode.OVERLOADED;
    answer.complete(asAnswer.apply(AdmissionControl.refused(code, refusal.message)));
  }
}
