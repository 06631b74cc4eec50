package dev.flotilla.balancer.admission;

import dev.flotilla.admission.AdmissionQueue;
import dev.flotilla.admission.Demand;
import dev.flotilla.admission.Presence;
import dev.flotilla.admission.QueuedTicket;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Passes a request of HTTP or of etcd's protocol through the {@link AdmissionQueue}. A timeout that
 * the client has set includes the wait. The default timeout does not, while the groups answer.
 *
 * @param <A> the type of the answer
 */
final class QueuedCall<A> extends QueuedTicket {
  /**
   * A shorter wait is not taken from the default timeout, because only requests with the default
   * share a command with others.
   */
  private static final long NEGLIGIBLE_NANOS = 250_000_000L;

  private final Permit permit;
  private final CallOptions options;
  private final long timeoutNanos;
  private final Function<CallOptions, CompletableFuture<A>> send;
  private final Function<KvAnswer.Failed, A> asAnswer;
  private final CompletableFuture<A> answer = new CompletableFuture<>();
  private final long arrivedNanos = System.nanoTime();

  private QueuedCall(
      Permit permit,
      Demand demand,
      CallOptions options,
      long timeoutNanos,
      Function<CallOptions, CompletableFuture<A>> send,
      Function<KvAnswer.Failed, A> asAnswer) {
    super(demand, permit.caller().shareName(), timeoutNanos, options.timeoutNanos() > 0);
    this.permit = permit;
    this.options = options;
    this.timeoutNanos = timeoutNanos;
    this.send = send;
    this.asAnswer = asAnswer;
  }

  /** Sends a request when its turn comes, or answers it with the queue's refusal. */
  static <A> CompletableFuture<A> run(
      Permit permit,
      Demand demand,
      CallOptions options,
      Function<CallOptions, CompletableFuture<A>> send,
      Function<KvAnswer.Failed, A> asAnswer) {
    long maxNanos = permit.admission.limits().maxTimeout().toNanos();
    long timeoutNanos = options.timeoutNanos() > 0 ? options.timeoutNanos() : maxNanos;
    QueuedCall<A> call =
        new QueuedCall<>(permit, demand, options, Math.min(timeoutNanos, maxNanos), send, asAnswer);
    if (permit.admission.queue().startOrQueue(call)) {
      call.send(options);
    }
    return call.answer;
  }

  private void send(CallOptions remaining) {
    if (options.retryPolicy() instanceof PhaseTimer timer) {
      timer.whenLocked(() -> permit.admission.queue().finish(this, /* isAnswered= */ false));
    }
    CompletableFuture<A> sent;
    try {
      sent = send.apply(remaining);
    } catch (RuntimeException e) {
      sent = CompletableFuture.failedFuture(e);
    }
    var _ =
        sent.whenComplete((result, failure) -> {
          boolean isAnswered = failure == null && !(result instanceof KvAnswer.Failed);
          permit.admission.queue().finish(this, isAnswered);
          var _ = failure == null ? answer.complete(result) : answer.completeExceptionally(failure);
        });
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

  @Override
  protected void start(long spentNanos) {
    recordWait();
    send(
        options.timeoutNanos() == 0 && spentNanos < NEGLIGIBLE_NANOS
            ? options
            : new CallOptions(
                Math.max(1, timeoutNanos - spentNanos), options.identity(), options.retryPolicy()));
  }

  @Override
  protected void refuse(Refusal refusal) {
    recordWait();
    FailureCode code =
        refusal == Refusal.NO_PROGRESS ? FailureCode.NO_LEADER : FailureCode.OVERLOADED;
    answer.complete(asAnswer.apply(AdmissionControl.refused(code, refusal.message)));
  }
}
