package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.PhaseTimer;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Combines the writes of independent callers into batches (group commit), which need one
 * deduplication record and one request per group instead of one per write. Thread-safe.
 */
final class CombinedWrites {
  private record Pending(
      KvRequest.Write write,
      PhaseTimer timer,
      long startNanos,
      CompletableFuture<KvAnswer> answer) {}

  /** Reports a batch's waits and retries to each unanswered write's {@link PhaseTimer}. */
  private record SharedTimer(List<Pending> writes) implements RetryPolicy {
    @Override
    public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
      unanswered().forEach(timer -> timer.onWait(phase, group, fromNanos, toNanos));
    }

    @Override
    public void onRetry() {
      unanswered().forEach(PhaseTimer::onRetry);
    }

    private Stream<PhaseTimer> unanswered() {
      return writes.stream().filter(each -> !each.answer.isDone()).map(Pending::timer);
    }
  }

  private final Router router;

  /** Collects writes while many others are in flight, and passes each batch to {@link #send}. */
  private final GroupCommit<Pending> queue;

  private final long timeoutNanos;
  private final AtomicInteger unanswered = new AtomicInteger();

  /**
   * The number of unanswered combined writes from which further writes are sent individually. The
   * router limits each group's requests in flight, so that a group without a leader cannot exhaust
   * the balancer. A whole batch counts as one request, so unlimited combining would defeat that
   * protection.
   */
  private final int maxUnanswered;

  CombinedWrites(Router router, RouterEnvironment environment, RouterOptions options) {
    this.timeoutNanos = options.defaultTimeout().toNanos();
    this.maxUnanswered = options.maxInFlightPerGroup() / 4;
    this.router = router;
    this.queue = new GroupCommit<>(environment, router::wanRttNanos, Runnable::run, this::send);
  }

  /** Returns whether the write may join a batch. A write that returns a value is not combinable. */
  boolean accepts(KvRequest.Write write) {
    return write.combinable()
        && BatchCall.sizeOf(write) <= BatchCall.MAX_BYTES
        && unanswered.get() < maxUnanswered;
  }

  CompletableFuture<KvAnswer> add(KvRequest.Write write, PhaseTimer timer) {
    CompletableFuture<KvAnswer> answer = new CompletableFuture<>();
    unanswered.incrementAndGet();
    var unused = answer.whenComplete((result, failure) -> unanswered.decrementAndGet());
    queue.add(new Pending(write, timer, router.now(), answer), answer);
    return answer;
  }

  private void send(List<Pending> writes) {
    try {
      List<CompletableFuture<KvAnswer>> answers =
          new BatchCall(
                  router,
                  new CallOptions(timeoutNanos, null, new SharedTimer(writes)),
                  writes.getFirst().startNanos)
              .start(writes.stream().map(Pending::write).toList());
      for (int i = 0; i < writes.size(); i++) {
        var unused = answers.get(i).thenAccept(writes.get(i).answer::complete);
      }
    } catch (RuntimeException error) {
      // An exception would reach only the thread that happens to send the batch, and the writes'
      // futures would never complete.
      KvAnswer failed =
          new KvAnswer.Failed(
              0,
              0,
              FailureCode.INTERNAL,
              KvAnswer.OutcomeCode.UNKNOWN,
              "sending the write failed: " + error);
      writes.forEach(each -> each.answer.complete(failed));
    }
  }
}
